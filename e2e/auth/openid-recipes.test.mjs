/** The recipes for JWT logins and CI jobs, run as printed: a mock issuer signs the claims of GitHub and GitLab. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { chmodSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { dirname, join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { CLIENT, OpenIdProvider, TestIssuer } from '../../libs/testing/dist/issuer/index.js';
import { call, cleanEnvironment, startDevServer } from '../harness/cluster.mjs';
import { coffer, freePort, node, root } from '../harness/program.mjs';
import { textOf } from '../harness/printed-examples.mjs';

const AUDIENCE = 'https://vault.acme.example';
const page = textOf('applications/ci.md') + textOf('auth/jwt.md');

let issuer;
let server;

before(async () => {
  [issuer, server] = await Promise.all([TestIssuer.open(), startDevServer()]);
  await shell(block('Setup', 'sh'), { VAULT_TOKEN: 'root' });
  writeFileSync(join(server.folder, 'deploy.sh'), '#!/bin/sh\necho "deploying with $DEPLOY_KEY"\n', { mode: 0o755 });
});

after(async () => {
  issuer?.close();
  await server?.stop();
});

/** The first block of a language below a heading. */
function block(heading, language) {
  const [, text] = page.split(`\n## ${heading}\n`)[1].split(`\`\`\`${language}\n`);
  return text.split('\n```')[0];
}

async function shell(script, env = {}) {
  const { stdout } = await promisify(execFile)('bash', ['--norc', '-euo', 'pipefail', '-c', script], {
    cwd: server.folder,
    env: {
      ...cleanEnvironment(),
      PATH: `${dirname(coffer)}:${process.env.PATH}`,
      VAULT_ADDR: server.url,
      HOME: server.folder,
      ...env,
    },
  });
  return stdout.trim();
}

/** Sets the method up as the page says, with the keys of the stand-in in the place of the issuer's. */
const setUp = (heading) =>
  shell(block(heading, 'sh').replace(/oidc_discovery_url=\S+/, `jwks_url=${issuer.keysUrl}`), { VAULT_TOKEN: 'root' });

describe('a job of GitHub Actions', () => {
  // https://docs.github.com/en/actions/reference/security/oidc
  const claims = {
    iss: 'https://token.actions.githubusercontent.com',
    sub: 'repo:acme/shop:ref:refs/heads/main',
    repository: 'acme/shop',
    repository_id: '74',
    repository_owner: 'acme',
    repository_owner_id: '65',
    repository_visibility: 'private',
    ref: 'refs/heads/main',
    ref_type: 'branch',
    event_name: 'push',
    actor: 'octocat',
    actor_id: '12',
    workflow_ref: 'acme/shop/.github/workflows/deploy.yml@refs/heads/main',
    job_workflow_ref: 'acme/shop/.github/workflows/deploy.yml@refs/heads/main',
    runner_environment: 'github-hosted',
  };
  let runner;
  let runs = claims;

  before(async () => {
    await setUp('GitHub Actions');
    // As the runner's own service answers, for any audience.
    runner = createServer(({ url, headers }, response) => {
      const aud = new URL(url, 'http://runner').searchParams.get('audience');
      const value = issuer.token({ ...runs, aud }, Date.now());
      response.writeHead(headers.authorization === 'bearer of-the-job' ? 200 : 401).end(JSON.stringify({ value }));
    });
    await new Promise((resolve) => runner.listen(0, '127.0.0.1', resolve));
  });
  after(() => runner?.close());

  const job = (as) => {
    runs = { ...claims, ...as };
    const [, script] = block('GitHub Actions', 'yaml').split('- run: |\n');
    return shell(script, {
      ACTIONS_ID_TOKEN_REQUEST_TOKEN: 'of-the-job',
      ACTIONS_ID_TOKEN_REQUEST_URL: `http://127.0.0.1:${runner.address().port}/token?api-version=2.0`,
    });
  };

  it('reads its secret', async () => {
    assert.match(await job({}), /^deploying with the-key\nSuccess! Revoked token/);
  });

  it('does not for another repository or branch', async () => {
    for (const as of [{ repository: 'evil/shop' }, { ref: 'refs/pull/7/merge' }, { iss: 'https://evil.example' }])
      await assert.rejects(job(as), /Code: 400/);
  });
});

describe('a job of GitLab', () => {
  // https://docs.gitlab.com/ci/secrets/id_token_authentication/
  const claims = {
    iss: 'https://gitlab.com',
    aud: AUDIENCE,
    sub: 'project_path:acme/shop:ref_type:branch:ref:main',
    namespace_id: '72',
    namespace_path: 'acme',
    project_id: '20',
    project_path: 'acme/shop',
    user_id: '1',
    user_login: 'ann',
    pipeline_source: 'push',
    ref: 'main',
    ref_type: 'branch',
    ref_protected: 'true',
    runner_id: 12270835,
  };
  const job = (as) => {
    const [, lines] = block('GitLab', 'yaml').split('script:\n');
    const script = lines.replaceAll(/^ *- /gm, '');
    return shell(script, { VAULT_ID_TOKEN: issuer.token({ ...claims, ...as }, Date.now()) });
  };

  before(() => setUp('GitLab'));

  it('reads its secret', async () => {
    assert.match(await job({}), /^deploying with the-key\nSuccess! Revoked token/);
  });

  it('does not for another project, branch or audience', async () => {
    for (const as of [{ project_path: 'evil/shop' }, { ref_protected: 'false' }, { aud: 'https://other.example' }])
      await assert.rejects(job(as), /Code: 400/);
  });
});

describe('a workload of SPIFFE', () => {
  const sub = 'spiffe://acme.example/shop';
  const login = (claims) => {
    // An SVID names no issuer and no time but its end (SPIFFE JWT-SVID, section 3).
    const svid = { iss: undefined, nbf: undefined, aud: [AUDIENCE], sub, ...claims };
    const body = { role: 'shop', jwt: issuer.token(svid, Date.now()) };
    return call(server.url, 'POST', 'auth/spiffe/login', { body });
  };

  it('logs in with its own identity', async () => {
    const script = block('SPIFFE', 'sh').replace(/jwks_url=.*/, `jwks_url=${issuer.keysUrl}`);
    await shell(script, { VAULT_TOKEN: 'root' });
    assert.equal((await login({})).body.auth.metadata.role, 'shop');
    assert.equal((await login({ sub: `${sub}/other` })).status, 400);
  });
});

describe('a person', () => {
  const people = { ann: { email: 'ann@acme.example', groups: ['dev'] } };
  let provider;

  before(async () => {
    // It says at length that it runs as no provider should.
    console.info = console.warn = () => undefined;
    provider = await OpenIdProvider.open({ redirectUris: ['http://localhost:8250/oidc/callback'], people });
  });
  after(() => provider?.close());

  it('logs in with the browser that the command line opens', async () => {
    const { folder } = server;
    writeFileSync(join(folder, 'secret.txt'), CLIENT.secret);
    // The browser of this machine: somebody who types `ann` wherever she is asked.
    const browser = pathToFileURL(join(root, 'libs/testing/dist/issuer/browser.js'));
    const visit = `import { Browser } from '${browser}'; await new Browser('ann').visit(process.argv[1]);`;
    writeFileSync(join(folder, 'xdg-open'), `#!/bin/sh\nexec ${node} --input-type=module -e "${visit}" "$1"\n`);
    chmodSync(join(folder, 'xdg-open'), 0o755);
    const script = block('OIDC login', 'sh')
      .replace('https://login.acme.example', provider.url)
      .replace('client_id=coffer', `client_id=${CLIENT.id}`)
      .replace(/login -method=oidc$/, `login -method=oidc port=${await freePort()}`);
    const printed = await shell(`cd ${folder}\nexport PATH=${folder}:$PATH\n${script}`, { VAULT_TOKEN: 'root' });
    assert.match(printed, /token_meta_role +people/);
  });
});
