# Builds the book and publishes it on GitHub Pages, after a push to main has passed the tests. A run that you start
# by hand doesn't wait for them. First choose "GitHub Actions" as the source, in the repository's settings under
# Pages. docs/publish.md has all steps.
name: Publish the book

on:
  workflow_run: { workflows: [Tests], types: [completed], branches: [main] }
  workflow_dispatch:

permissions: { contents: read, pages: write, id-token: write }

jobs:
  publish:
    # A pull request can come from a fork's branch named main, so the event must be a push.
    # github.sha is the newest commit of the default branch. This job builds it, so it must be the tested one.
    if: >-
      github.event_name == 'workflow_dispatch'
      || (github.event.workflow_run.conclusion == 'success'
      && github.event.workflow_run.event == 'push'
      && github.event.workflow_run.head_sha == github.sha)
    # Finish a publication that has begun. Of those that wait, only the newest counts.
    # The group is the job's, so a run that skips the job doesn't replace one that waits.
    concurrency: { group: pages, cancel-in-progress: false }
    runs-on: ubuntu-latest
    environment: { name: github-pages, url: "${{ steps.deployment.outputs.page_url }}" }
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
        with: { python-version: "3.15" }
      - uses: actions/setup-node@v7
        with: { node-version: "26" }
      - uses: actions/cache@v6
        with: { path: build/engine, key: "engine-${{ hashFiles('kvlab/web/publish/bundle/pack.py', 'constraints.txt') }}" }
      - id: pages
        uses: actions/configure-pages@v6
      - run: make site
        env:
          SITE_URL: ${{ steps.pages.outputs.base_url }}
          SITE_NAME: ${{ vars.SITE_NAME }}
      - uses: actions/upload-pages-artifact@v5
        with: { path: site }
      - id: deployment
        uses: actions/deploy-pages@v5
