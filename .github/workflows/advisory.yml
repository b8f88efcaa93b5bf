# Known vulnerabilities in the bundled dependencies, and the README's two commands on macOS. No release waits
# for these checks. This workflow passes actionlint, but has not run on GitHub.
name: Advisory checks

on:
  schedule:
    - cron: '29 4 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  audit:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with:
          node-version: 26
      - run: npm audit --omit=dev

  macos:
    runs-on: macos-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with:
          node-version: 26
      - run: npm ci
      - name: Start the cluster, and wait until it can lose a node
        run: |
          npm start &
          cluster=$!
          trap 'kill "$cluster"; wait "$cluster" || true' EXIT

          for _ in $(seq 60); do
            if node bin/conclave.js status | grep 'can lose 1 more'; then exit 0; fi
            sleep 2
          done
          exit 1
      - run: npm test
