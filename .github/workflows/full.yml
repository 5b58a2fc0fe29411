name: All tests
on:
  push:
    branches: [main]
  workflow_dispatch:
permissions:
  contents: read
jobs:
  full:
    runs-on: ubuntu-24.04
    # The tests install Debian packages, and create network namespaces and loop devices.
    container: { image: 'node:24-bookworm', options: --privileged --init }
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v5
        with: { fetch-depth: 0, persist-credentials: false }
      - uses: ./.github/actions/full-suite
      - run: .ci/run
