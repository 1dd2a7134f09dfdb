# Builds the book and publishes it on GitHub Pages. First choose "GitHub Actions" as the source, in the repository's
# settings under Pages. docs/publish.md has all steps.
name: Publish the book

on:
  push: { branches: [main] }
  workflow_dispatch:

permissions: { contents: read, pages: write, id-token: write }

# Finish a publication that has begun. Of those that wait, only the newest counts.
concurrency: { group: pages, cancel-in-progress: false }

jobs:
  publish:
    runs-on: ubuntu-latest
    environment: { name: github-pages, url: "${{ steps.deployment.outputs.page_url }}" }
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-python@v6
        with: { python-version: "3.13" }
      - uses: actions/cache@v5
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
