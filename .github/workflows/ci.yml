# Calls the same scripts as .ci/run, with one job each for Node 20 and 26, and four for Node 24.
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
    name: Node ${{ matrix.node }}, ${{ matrix.tests }} ${{ matrix.shard }}
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        include:
          - { node: 20, tests: fast }
          - { node: 24, tests: deep-packaged, shard: 1/4 }
          - { node: 24, tests: deep-packaged, shard: 2/4 }
          - { node: 24, tests: deep-packaged, shard: 3/4 }
          - { node: 24, tests: deep-packaged, shard: 4/4 }
          - { node: 26, tests: deep-newest }
    # The tests use Debian's packages. Those of the Debian package and of the container image also need
    # root, namespaces and control groups. Without them they are skipped, and the last step lists them.
    container:
      image: buildpack-deps:bookworm
      options: --init --privileged
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: ${{ matrix.node }}
      - run: .ci/check
      - name: Install the programs that tests need
        run: |
          mkdir "$RUNNER_TEMP/tools"
          .ci/install-tools "$RUNNER_TEMP/tools"
          echo "$RUNNER_TEMP/tools" >> "$GITHUB_PATH"
      - name: Run the tests
        id: tests
        run: .ci/test ${{ matrix.tests }} "$RUNNER_TEMP/${{ matrix.tests }}.json" ${{ matrix.shard }}
      - name: List failed and skipped tests
        if: ${{ !cancelled() && steps.tests.conclusion != 'skipped' }}
        run: node .ci/summary.js "$RUNNER_TEMP/${{ matrix.tests }}.json"
