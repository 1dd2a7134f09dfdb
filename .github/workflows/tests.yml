# Runs the tests for each push: with the usual packages, and with the oldest and newest that pyproject.toml allows.
# Also once a week, because the newest packages change without a push. The site's tests take longest, so a push
# runs them once, with the usual packages. The oldest and newest get their turn once a week. A push takes a sample
# of each corpus, and the weekly run all of it.
name: Tests  # book.yml waits for the workflow with this name

on:
  push:
  pull_request:
  workflow_dispatch:
  schedule: [{ cron: "17 5 * * 1" }]

permissions: { contents: read }

# A push cancels the earlier run of its branch or pull request. A run with a sweep has a group of its own.
concurrency:
  group: ${{ (github.event_name == 'push' || github.event_name == 'pull_request') && github.ref || github.run_id }}
  cancel-in-progress: true

jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        include:
          - { python: "3.15", versions: pinned }
          - { python: "3.14", versions: lowest }
          - { python: "3.15", versions: newest }
    env: { PYTHON: python3, VERSIONS: "${{ matrix.versions }}" }
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
        with: { python-version: "${{ matrix.python }}" }
      - run: bash .ci/run test test-rest

  site:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        versions: ${{ fromJSON(github.event_name == 'schedule' && '["lowest", "newest"]' || '["pinned"]') }}
    env: { PYTHON: python3, VERSIONS: "${{ matrix.versions }}" }
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
        with: { python-version: "${{ matrix.versions == 'lowest' && '3.14' || '3.15' }}" }
      - uses: actions/setup-node@v7
        with: { node-version: "26" }
      - run: bash .ci/run test-site

  everything:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-latest
    timeout-minutes: 180
    env: { PYTHON: python3 }
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
        with: { python-version: "3.15" }
      - uses: actions/setup-node@v7
        with: { node-version: "26" }
      - run: bash .ci/run test-everything

  # Each run has other seeds. The log has the first one: `make sweep SEED=...` repeats them.
  sweep:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-latest
    timeout-minutes: 180
    env: { PYTHON: python3, SEED: "${{ github.run_number }}00" }
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
        with: { python-version: "3.15" }
      - run: bash .ci/run sweep

  # The tests that depend on the system, as BY_SYSTEM in the Makefile lists them.
  windows:
    if: github.event_name != 'schedule'
    runs-on: windows-latest
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        python: ["3.14", "3.15"]
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
        with: { python-version: "${{ matrix.python }}" }
      - run: python -m venv .venv
      - run: .venv\Scripts\python -m pip install -c constraints.txt -e '.[dev]'
      - run: >-
          .venv\Scripts\python -m pytest -n 2 --dist worksteal
          tests/system tests/lab/test_tours_on_processes.py
          tests/chapters/test_demos.py::test_the_demos_pass_on_real_processes

  macos:
    if: github.event_name != 'schedule'
    runs-on: macos-latest
    timeout-minutes: 60
    env: { PYTHON: python3 }
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
        with: { python-version: "3.15" }
      - run: brew install redis tmux
      # Without one of these, its tests would be skipped.
      - run: for program in redis-server redis-cli redis-benchmark tmux curl git; do which "$program"; done
      - run: make test-all
