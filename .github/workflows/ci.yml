# The steps of .ci/run, with one job for each run of the tests.
# This workflow passes actionlint, but has not run on GitHub.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  # release.yml runs these jobs for a tag.
  workflow_call:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    name: Node ${{ matrix.node }}, ${{ matrix.script }}
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        include:
          - { node: 26.1.0, script: test }
          - { node: 26, script: test }
          - { node: 26, script: 'test:ci' }
    # Some tests of `test:ci` need Debian's Chromium, and root.
    container:
      image: buildpack-deps:bookworm
      options: --init --privileged
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with:
          node-version: ${{ matrix.node }}
      - run: .ci/check
      - name: Install the programs that tests need
        if: matrix.script == 'test:ci'
        run: .ci/install-tools ci "$RUNNER_TEMP"
      - run: TEST_REPORT="$RUNNER_TEMP/report.json" npm run ${{ matrix.script }}
      - name: Fail if a test was skipped
        run: node .ci/summary.js "$RUNNER_TEMP/report.json"
