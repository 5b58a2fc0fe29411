name: Set up the full test suite
description: Installs what npm run test:install does not.
runs:
  using: composite
  steps:
    - run: git config --system --add safe.directory '*'
      shell: bash
    - uses: actions/setup-go@v6
      with: { go-version: stable, cache: false }
    - uses: mamba-org/setup-micromamba@v2
      with: { init-shell: none }
