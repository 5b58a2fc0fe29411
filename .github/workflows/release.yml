name: Release
on:
  push:
    tags: ['v*']
permissions:
  contents: write
jobs:
  release:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with: { fetch-depth: 0, persist-credentials: false }
      - uses: actions/setup-node@v5
        with: { node-version-file: .node-version }
      - name: Check that main lists this commit under the tag's version
        run: |
          git show origin/main:releases.json |
            jq -e 'any("v" + .version == env.GITHUB_REF_NAME and .commit == env.GITHUB_SHA)'
      - run: npm ci
      - run: npm run release -- --platform=linux-x64,linux-arm64
      - name: Build the image
        working-directory: dist/release
        run: |
          version=${GITHUB_REF_NAME#v}
          docker build --build-arg "SOURCE_DATE_EPOCH=$(git log -1 --format=%ct)" \
            --tag "localhost/coffer:$version" --tag "coffer:$version" ../..
          docker run --rm "localhost/coffer:$version" version
          docker save --output "coffer-$version-image.tar" "localhost/coffer:$version" "coffer:$version"
          sha256sum "coffer-$version-image.tar" >> SHA256SUMS
      - run: gh release create "$GITHUB_REF_NAME" dist/release/* --draft --verify-tag --notes 'See CHANGELOG.md.'
        env:
          GH_TOKEN: ${{ github.token }}
