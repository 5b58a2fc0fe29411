/** The OpenAPI document declares the responses that applications use, and a client generated from it works. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import { AUTH_METHODS } from '../../apps/ui/src/engines/layouts/auth-methods.ts';
import { SECRETS_ENGINES } from '../../apps/ui/src/engines/layouts/secrets-engines.ts';
import { must, startDevServer } from '../harness/cluster.mjs';
import { contentOf, mountAllTypes, operationsOf } from '../openapi/document.mjs';
import { responseValidator } from '../openapi/validate.mjs';
import { node, root } from '../harness/program.mjs';

/** `apps/ui/requests.mjs` demands a declaration for the requests of the UI and the CLI. */
const COVERED = [
  ...['secret', 'kv', 'cubbyhole', 'transit', 'pki', 'database', 'totp', 'auth/token'].map((mount) => `^/${mount}/`),
  '^/sys/(leases|renew|revoke)',
  '^/auth/[^/]+/(login|oidc/)',
  // The UI's forms for configurations and roles.
  ...Object.entries({ '/auth/': AUTH_METHODS, '/': SECRETS_ENGINES }).flatMap(([prefix, layouts]) =>
    [...layouts].flatMap(([type, kinds]) =>
      kinds.map(({ path }) => `^${prefix}${type}/${path.replace(/\/$/, '(/{\\w+})?')}$`),
    ),
  ),
];

let server;
let document;

before(async () => {
  server = await startDevServer();
  await mountAllTypes(server);
  document = await must(server, 'GET', 'sys/internal/specs/openapi');
  await must(server, 'POST', 'secret/data/shop/db', { data: { password: 'tiger' } });
});
after(() => server?.stop());

it('declares the responses of KV, tokens, logins, leases, transit, PKI, databases and forms', () => {
  const undeclared = COVERED.flatMap((pattern) => {
    const paths = Object.keys(document.paths).filter((path) => new RegExp(pattern).test(path));
    assert.notEqual(paths.length, 0, pattern);
    return paths.flatMap((path) =>
      [...operationsOf(document.paths[path])]
        .filter(([, each]) => !contentOf(each))
        .map(([method]) => `${method} ${path}`),
    );
  });
  assert.deepEqual(undeclared, []);
});

it('describes each field and operation of a KV secret as what it is', () => {
  const { data, options } = document.components.schemas.SecretWriteDataByPathRequest.properties;
  assert.match(data.description, /keys and values/);
  assert.match(options.description, /`cas`/);
  assert.match(operationsOf(document.paths['/secret/data/{path}']).get('LIST').summary, /`metadata\/`/);
});

it('finds the fields of a response that are missing, retyped or undeclared', async () => {
  const validate = responseValidator(document);
  const { get } = document.paths['/secret/config'];
  const body = await must(server, 'GET', 'secret/config');
  assert.deepEqual(validate(get, body), []);
  assert.deepEqual(validate(get, undefined), ['the body is missing']);
  const data = { ...body.data, cas_required: undefined, max_versions: '1', more: 1 };
  assert.deepEqual(validate(get, { ...body, data }).sort(), [
    "/data must have required property 'cas_required'",
    '/data/max_versions must be integer',
    '/data/more is not declared',
  ]);
});

it("generates a client with which the manual's program compiles, logs in and reads a secret", async (t) => {
  await must(server, 'POST', 'sys/policies/acl/shop', {
    policy: 'path "secret/data/shop/*" { capabilities = ["read"] }',
  });
  await must(server, 'POST', 'auth/userpass/users/ann', { password: 'wonderland', token_policies: 'shop' });
  // Within the repository, so that imports resolve.
  mkdirSync(join(root, 'dist'), { recursive: true });
  const cwd = mkdtempSync(join(root, 'dist/openapi-'));
  t.after(() => rmSync(cwd, { recursive: true }));
  const run = (...args) => {
    const env = { VAULT_ADDR: server.url, PASSWORD: 'wonderland' };
    const { status, stdout, stderr } = spawnSync(node, args, { cwd, env, encoding: 'utf8' });
    assert.equal(status, 0, stdout + stderr);
    return stdout;
  };
  const page = readFileSync(join(root, 'docs/clients/openapi.md'), 'utf8');
  const [, program] = /```ts\n(.*?)```/s.exec(page);
  const [, flags] = /^npx openapi-typescript (.*)$/m.exec(page);
  const compilerOptions = { strict: true, noEmit: true, module: 'nodenext', skipLibCheck: true, types: ['node'] };
  writeFileSync(join(cwd, 'tsconfig.json'), JSON.stringify({ compilerOptions }));
  writeFileSync(join(cwd, 'openapi.json'), JSON.stringify(document));
  writeFileSync(
    join(cwd, 'main.ts'),
    `${program}// @ts-expect-error the response is typed\nsecret.metadata.revision;\n`,
  );
  run(join(root, 'node_modules/openapi-typescript/bin/cli.js'), ...flags.split(' '));
  run(join(root, 'node_modules/tsc-native/bin/tsc'), '--checkers', '1');
  assert.equal(run('main.ts'), '1 tiger\n');
});
