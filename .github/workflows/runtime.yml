# Coffer relies on internals of Node's TLS sockets, V8 flags and exported OpenSSL symbols.
name: Newer runtimes and advisories
on:
  schedule:
    - cron: '43 2 * * 3'
  workflow_dispatch:
permissions:
  contents: read
jobs:
  node:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with: { fetch-depth: 0, persist-credentials: false }
      - uses: actions/setup-node@v5
        with: { node-version-file: .node-version, check-latest: true }
      - run: npm ci
      - run: npm test
      - name: Check that the tests ran on this Node
        run: test "$(node_modules/node/bin/node --version)" = "$(node --version)"
      - run: npm run release -- --node="$(node --version)"
  advisories:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v5
        with: { fetch-depth: 0, persist-credentials: false }
      - run: npm audit --package-lock-only --audit-level=high
