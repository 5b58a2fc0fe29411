name: vault-action
on:
  push:
    branches: [main]
  workflow_dispatch:
permissions:
  contents: read
  id-token: write
jobs:
  vault-action:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    env:
      VAULT_ADDR: http://127.0.0.1:8200
    steps:
      - uses: actions/checkout@v5
        with: { fetch-depth: 0, persist-credentials: false }
      - uses: actions/setup-node@v5
        with: { node-version-file: .node-version }
      - run: npm ci && npm run build
      - name: Start and configure a development server
        env: { VAULT_TOKEN: root }
        run: |
          PATH=$PWD/apps/cli/bin:$PATH
          coffer server -dev -dev-root-token-id=root -dev-no-store-token > "$RUNNER_TEMP/server.log" 2>&1 &
          timeout 60 sh -c 'until coffer kv put secret/deploy key=the-key; do sleep 1; done'
          echo 'path "secret/data/deploy" { capabilities = ["read"] }' | coffer policy write deploy -
          coffer auth enable -path=github jwt
          coffer write auth/github/config oidc_discovery_url=https://token.actions.githubusercontent.com
          coffer write auth/github/role/deploy role_type=jwt user_claim=repository bound_audiences=coffer-test \
            bound_claims="{\"repository\": \"$GITHUB_REPOSITORY\"}" token_policies=deploy
      - uses: hashicorp/vault-action@4c06c5ccf5c0761b6029f56cfb1dcf5565918a3b # v3.4.0
        with:
          url: ${{ env.VAULT_ADDR }}
          method: jwt
          path: github
          role: deploy
          jwtGithubAudience: coffer-test
          secrets: |
            secret/data/deploy key | DEPLOY_KEY ;
            secret/data/deploy * | ALL_
      - run: test "$DEPLOY_KEY $ALL_KEY" = 'the-key the-key'
