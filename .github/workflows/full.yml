name: CI
on:
  push:
    branches: [main]
  workflow_dispatch:
permissions:
  contents: read
jobs:
  fast-and-core:
    runs-on: ubuntu-24.04
    # The tests install Debian packages, and create network namespaces and loop devices.
    # Their image store is in /tmp, and cannot be on the container's overlayfs.
    container: { image: 'node:26-bookworm', options: --privileged --init --volume /tmp }
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with: { fetch-depth: 0, persist-credentials: false }
      - uses: ./.github/actions/full-suite
      - run: npm test
      # The tutorial is not part of the repository.
      - run: npm run test:install -- core --without=tutorial
      - run: npm test -- core --without=tutorial
  list-shares:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      shares: ${{ steps.list.outputs.shares }}
    steps:
      - uses: actions/checkout@v5
        with: { fetch-depth: 0, persist-credentials: false, sparse-checkout: tools/test }
      - id: list
        run: |
          count=$(sed -n '/^shares:$/,/^$/p' tools/test/manifest.yaml | grep -c '^  - ')
          echo "shares=[$(seq -s, "$count")]" >> "$GITHUB_OUTPUT"
  share:
    needs: list-shares
    runs-on: ubuntu-24.04
    container: { image: 'node:26-bookworm', options: --privileged --init --volume /tmp }
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        share: ${{ fromJSON(needs.list-shares.outputs.shares) }}
    steps:
      - uses: actions/checkout@v5
        with: { fetch-depth: 0, persist-credentials: false }
      - uses: ./.github/actions/full-suite
      - run: npm run test:install -- --share=${{ matrix.share }} --without=tutorial
      - run: npm test -- --share=${{ matrix.share }} --without=tutorial
