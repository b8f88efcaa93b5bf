# For a version tag, builds the files of .ci/release. Once all tests have passed, attests them, and attaches
# them to a draft release, which a maintainer publishes. This workflow passes actionlint, but has not run on
# GitHub.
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
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with:
          node-version: 26
          # A release uses nothing that another run could have written.
          package-manager-cache: false
      - name: Install the program that strips Node.js for arm64
        run: sudo apt-get update && sudo apt-get install -y binutils-aarch64-linux-gnu
      - run: npm ci
      # Dependabot does not renew this pin. The release checklist in CONTRIBUTING.md does.
      - name: Download the release keys of Node.js
        run: |
          curl -fsSLo "$RUNNER_TEMP/nodejs.kbx" \
            https://github.com/nodejs/release-keys/raw/b28073028e6d6855cfb53bf7fa0137599c01f967/gpg-only-active-keys/pubring.kbx
      - run: .ci/release --keyring "$RUNNER_TEMP/nodejs.kbx" --tag "$GITHUB_REF_NAME" "$RUNNER_TEMP/release"
      - name: Start a cluster from the image's archive, and back it up
        working-directory: deploy
        run: |
          image=conclave:${GITHUB_REF_NAME#v}
          docker image rm "$image"
          docker load --input "$RUNNER_TEMP"/release/conclave-image_*.tar
          docker tag "$image" conclave

          trap 'docker compose logs --tail 100' ERR
          docker compose up --no-build --detach
          timeout 120 sh -c 'until docker compose exec -T n1 conclave status | grep "can lose 1 more"; do sleep 2; done'

          docker compose exec -T n1 conclave backup /var/backups/conclave/release.backup
          docker compose exec -T n2 conclave backup --verify /var/backups/conclave/release.backup
          docker compose down --volumes
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: release
          path: ${{ runner.temp }}/release
          if-no-files-found: error

  # Only this job may sign as the workflow, so it runs no code of the project or its dependencies.
  attest:
    needs: [test, deep, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      id-token: write
      attestations: write
    steps:
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: release
      - run: sha256sum --check SHA256SUMS
      - uses: actions/attest-build-provenance@a2bbfa25375fe432b6a289bc6b6cd05ecd0c4c32 # v4.1.0
        with:
          subject-path: |
            conclave*
            SHA256SUMS

  # Only this job may write to the repository, so it runs no code of the project or its dependencies.
  draft:
    needs: [attest]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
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
