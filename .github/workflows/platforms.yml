name: Platforms
on:
  pull_request:
  push:
    branches: [main]
  workflow_dispatch:
permissions:
  contents: read
concurrency:
  group: platforms-${{ github.ref }}
  cancel-in-progress: true
jobs:
  tarball:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
        with: { fetch-depth: 0, persist-credentials: false }
      - uses: actions/setup-node@v5
        with: { node-version-file: .node-version }
      - run: npm ci
      - run: npm run release -- --level=1
      - uses: actions/upload-artifact@v4
        with: { name: tarball, path: dist/release/coffer-*.tgz, if-no-files-found: error }
  smoke:
    needs: tarball
    strategy:
      fail-fast: false
      matrix:
        os: [macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
        with: { fetch-depth: 0, persist-credentials: false, sparse-checkout: e2e/platforms }
      - uses: actions/setup-node@v5
        with: { node-version-file: .node-version, check-latest: true }
      - uses: actions/download-artifact@v4
        with: { name: tarball }
      - run: node e2e/platforms/smoke.mjs coffer-*.tgz
        shell: bash
  fast-tier:
    runs-on: macos-latest
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
        with: { fetch-depth: 0, persist-credentials: false }
      - uses: actions/setup-node@v5
        with: { node-version-file: .node-version, check-latest: true }
      - run: npm test
