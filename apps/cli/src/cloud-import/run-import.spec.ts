/* The import from a scripted Azure Key Vault into a real server. */
import { coffer, fileWith, realServer, scriptedServer } from '../cli.fixture.ts';

const server = await realServer();
const azure = await scriptedServer();
process.env.AZURE_AUTHORITY_HOST = azure.url;
const CREDENTIALS = fileWith('client-secret', 'hunter2');

type Secrets = Record<string, string | undefined | { readonly value: string; readonly tags: object }>;

/** A secret without a value is disabled. */
async function run(line: string, secrets: Secrets, { mount = 'secret', mapping = '' } = {}) {
  const all = Object.entries(secrets).map(([name, secret]) => ({
    id: `${azure.url}/secrets/${name}`,
    ...(typeof secret === 'object' ? secret : { value: secret }),
  }));
  azure.routes = {
    'POST t/oauth2/v2.0/token': { access_token: 'token', expires_in: 3600 },
    'GET secrets': { value: all.map((each) => ({ ...each, value: undefined })) },
  };
  for (const secret of all)
    azure.routes[`GET ${secret.id.slice(azure.url.length + 1)}`] =
      secret.value === undefined ? [403, { error: { innererror: { code: 'SecretDisabled' } } }] : secret;
  const config = `
    source_azure { name = "s", key_vault_uri = "${azure.url}", tenant_id = "t", client_id = "c", credentials_file = "${CREDENTIALS}" }
    destination_vault { name = "d", mount = "${mount}" }
    mapping { name = "m", source = "s", destination = "d"\n${mapping} }`;
  const flags = `-config=${fileWith('import.hcl', config)} -format=json -non-interactive`;
  const { code, out, err } = await coffer(`operator import ${line} ${flags}`);
  expect(out + err).not.toMatch(/value-|hunter2/);
  const report = JSON.parse(out || '{"secrets":[]}') as { secrets: { name: string; status: string }[] };
  return [code, ...report.secrets.map(({ name, status }) => `${name} ${status}`)];
}

const stored = (name: string) => server.read(`secret/data/${name}`);
const at = (version: number, value: string, more = {}) => ({ data: { value }, metadata: { version, ...more } });

it('writes only after a confirmation, and nothing twice', async () => {
  const secrets = { a: { value: 'value-a', tags: { team: 'x' } } };
  expect(await run('plan -yes', secrets)).toEqual([0, 'a create']);
  expect((await run('apply', secrets))[0]).not.toBe(0);
  expect(await stored('a')).toBe(404);
  expect(await run('apply -auto-approve', secrets)).toEqual([0, 'a created']);
  expect(await run('apply -yes', secrets)).toEqual([0, 'a unchanged']);
  expect(await run('apply -yes', { a: { value: 'value-a', tags: { more: 'y' } } })).toEqual([0, 'a updated']);
  expect(await stored('a')).toMatchObject(at(1, 'value-a', { custom_metadata: { team: 'x', more: 'y' } }));
});

it('replaces a different or deleted secret only with -overwrite', async () => {
  for (const name of ['b', 'c']) await server.write(`secret/data/${name}`, { data: { value: 'own' } });
  await server.write('secret/delete/c', { versions: [1] });
  const secrets = { b: 'value-b', c: 'value-c', d: 'value-d' };
  expect(await run('apply -yes', secrets)).toEqual([2, 'b conflict', 'c conflict', 'd created']);
  expect([await stored('b'), await stored('c')]).toMatchObject([at(1, 'own'), 404]);
  expect(await run('apply -yes -overwrite', secrets)).toEqual([0, 'b updated', 'c updated', 'd unchanged']);
  expect(await stored('b')).toMatchObject(at(2, 'value-b'));
});

it('writes neither of two secrets that map to one path', async () => {
  const mapping = 'transform "regexp" { from = "[0-9]", to = "" }';
  const result = await run('apply -yes -overwrite', { e1: 'value-1', e2: 'value-2' }, { mapping });
  expect([result, await stored('e')]).toEqual([[2, 'e1 conflict', 'e2 conflict'], 404]);
});

it('skips the copies of secrets sync, and fails for a secret without a value', async () => {
  const secrets = { f: { value: 'value-f', tags: { 'coffer-sync': 'x' } }, g: undefined };
  expect(await run('apply -yes', secrets)).toEqual([2, 'f skipped', 'g failed']);
  expect([await stored('f'), await stored('g')]).toEqual([404, 404]);
});

it('lets no name leave the mount', async () => {
  const mapping = 'transform "exact" { from = "h", to = "../../cubbyhole/h" }';
  expect(await run('plan', { h: 'value-h' }, { mapping })).toEqual([2, 'h failed']);
});

it('creates a mount only with -auto-create, and uses none of another kind', async () => {
  expect(await run('plan', { i: 'value-i' }, { mount: 'new' })).toEqual([1, 'i create']);
  expect(await run('plan -auto-create', { i: 'value-i' }, { mount: 'new' })).toEqual([0, 'i create']);
  expect(await run('apply -yes', { i: 'value-i' }, { mount: 'new' })).toEqual([1]);
  expect(await run('apply -yes -auto-create', { i: 'value-i' }, { mount: 'new' })).toEqual([0, 'i created']);
  await server.write('sys/mounts/v1', { type: 'kv' });
  expect(await run('apply -yes -auto-create', { i: 'value-i' }, { mount: 'v1' })).toEqual([2]);
});

it('fails if the source cannot be listed', async () => {
  await run('plan', {});
  azure.routes['GET secrets'] = [403, {}];
  const { code, out } = await coffer(
    `operator import plan -config=${CREDENTIALS.replace(/client-secret$/, 'import.hcl')}`,
  );
  expect([code, out]).toEqual([2, expect.stringContaining('Error: source "s"')]);
});
