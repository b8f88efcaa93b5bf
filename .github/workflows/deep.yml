# The deep run, with one job for each shard.
# This workflow passes actionlint, but has not run on GitHub.
name: Deep run

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:
  # release.yml runs these jobs for a tag.
  workflow_call:

permissions:
  contents: read

jobs:
  test:
    name: Shard ${{ matrix.shard }}
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20]
    # The tests of the Debian package and of the container image need root, namespaces and control groups.
    container:
      image: buildpack-deps:bookworm
      options: --init --privileged
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with:
          node-version: 26
      - run: npm ci
      - name: Install the programs that tests need
        run: |
          mkdir "$RUNNER_TEMP/tools"
          .ci/install-tools deep "$RUNNER_TEMP/tools"
          echo "$RUNNER_TEMP/tools" >> "$GITHUB_PATH"
      # The deep run lists the sources with git, and the checkout belongs to another user.
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      # Any other run has the committed seed. A nightly job that is run again keeps its seed.
      - name: Give the generators a fresh seed
        if: github.event_name == 'schedule'
        run: echo "TEST_SEED=$((GITHUB_RUN_ID % 1000000 + 2))" >> "$GITHUB_ENV"
      - run: npm run test:deep -- --shard ${{ matrix.shard }}
