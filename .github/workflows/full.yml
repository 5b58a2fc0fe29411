name: CI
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
    # Their image store is in /tmp, and cannot be on the container's overlayfs.
    container: { image: 'node:26-bookworm', options: --privileged --init --volume /tmp }
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with: { fetch-depth: 0, persist-credentials: false }
      - uses: ./.github/actions/full-suite
      # The tutorial is not part of the repository.
      - run: .ci/run --without=tutorial
