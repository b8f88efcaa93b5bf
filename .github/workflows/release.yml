# For a version tag, builds the files of .ci/release. Once all tests have passed, attaches them to a draft
# release, which a maintainer publishes. This workflow passes actionlint, but has not run on GitHub.
name: Release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/ci.yml

  deep:
    uses: ./.github/workflows/deep.yml

  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 24
          # A release uses nothing that another run could have written.
          package-manager-cache: false
      - name: Install the program that strips Node.js for arm64
        run: sudo apt-get update && sudo apt-get install -y binutils-aarch64-linux-gnu
      - run: npm ci
      - run: .ci/release --tag "$GITHUB_REF_NAME" "$RUNNER_TEMP/release"
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: ${{ runner.temp }}/release
          if-no-files-found: error

  # Only this job may write to the repository, so it runs no code of the project or its dependencies.
  draft:
    needs: [test, deep, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v5
        with:
          name: release
      - run: sha256sum --check SHA256SUMS
      - name: Create the draft release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          gh release create "$GITHUB_REF_NAME" conclave* SHA256SUMS --draft --verify-tag \
            --title "Conclave ${GITHUB_REF_NAME#v}" \
            --notes 'CHANGELOG.md lists the changes. Verify a download with: sha256sum --check --ignore-missing SHA256SUMS'
