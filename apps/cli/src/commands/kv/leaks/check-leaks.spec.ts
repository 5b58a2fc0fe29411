/* e2e/clients/leaks.test.mjs has the cases that need Git. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { truncateSync } from 'node:fs';
import type { Values } from '@coffer/secret-files';
import { DENIED, coffer, fileWith, home, realServer, scriptedServer } from '../../../cli.fixture.ts';

const { write, callerWith } = await realServer();
const scripted = await scriptedServer();

const valueOf = (name: string): string => `Zq8xK2mW9v-${name}-Lp4Rt7`;
const NAMES = ['dev', 'deep', 'prod', 'mfa', 'held', 'shared', 'old', 'team'];
const leaky = fileWith('leaky.txt', NAMES.map(valueOf).join('\n'));
const clean = fileWith('clean.txt', 'PORT=3000\nHOST=db.internal.example.com\n');

await write('sys/mounts/v1', { type: 'kv' });
await write('sys/mounts/totp', { type: 'totp' });
await write('v1/old', { KEY: valueOf('old') });
await write('secret/data/shop/dev', { data: { KEY: valueOf('dev'), PORT: 3000, HOST: 'db.internal.example.com' } });
await write('secret/data/shop/dev/a b/deep', { data: { KEY: valueOf('deep'), LINK: '${secret/shared#KEY}' } });
for (const name of ['prod', 'mfa', 'held']) await write(`secret/data/shop/${name}`, { data: { KEY: valueOf(name) } });
await write('secret/data/shared', { data: { KEY: valueOf('shared') } });
await write('secret/data/shop/deleted', { data: { KEY: 'a' } });
await write('secret/delete/shop/deleted', { versions: [1] });

const DEV_LEAKS = `${leaky}:1: secret/shop/dev#KEY\n${leaky}:2: secret/shop/dev/a b/deep#KEY\n`;
const leaks = (flags: string, file: string, env = {}) => coffer(['kv', 'leaks', ...flags.split(' '), file], env);

it('names files, lines, secrets and keys, and no value', async () => {
  const { code, out, err } = await leaks('-path=secret/shop/dev -path=v1/', leaky);
  expect([code, out]).toEqual([3, `${DEV_LEAKS}${leaky}:7: v1/old#KEY\n`]);
  expect(err).toMatch(/^Found 3 leaks in 1 file, compared with 3 secrets\.\n/);
  const json = await leaks('-format=json -path=v1', leaky);
  expect(JSON.parse(json.out)).toMatchObject({ complete: true, leaks: [{ file: leaky, line: 7, path: 'v1/old' }] });
  expect(err + json.out + json.err).not.toContain('Zq8x');
});

it('passes a file with settings, and one whose keys are ignored', async () => {
  expect(await leaks('-path=secret', clean)).toMatchObject({ code: 0, out: '' });
  expect(await leaks('-path=v1 -ignore=v1/old#KEY', leaky)).toMatchObject({ code: 0, out: '' });
});

it('names the keys that may be credentials, but would raise false alarms', async () => {
  await write('sys/mounts/unsure', { type: 'kv' });
  const settings = { DB_SECRET: { host: 'db.example.com', port: 5432 }, USE_TOKEN: 'true', REGION: 'eu-west-1' };
  await write('unsure/app', { ...settings, DB: 'x7Kq2aZp', TOKEN: 'abc', API_KEYS: { mailer: 'plain-words' } });
  const { code, err } = await leaks('-path=unsure -ignore=unsure/app#TOKEN', clean);
  expect([code, err]).toEqual([0, expect.stringContaining('Left out: unsure/app#API_KEYS, unsure/app#DB.')]);
  const { uncompared_keys: keys } = JSON.parse((await leaks('-format=json -path=unsure', clean)).out) as Values;
  expect(keys).toEqual(['unsure/app#API_KEYS', 'unsure/app#DB', 'unsure/app#TOKEN']);
});

it('prints no name that holds a value, and no control character', async () => {
  const named = await leaks('-path=v1', fileWith(valueOf('old'), ''));
  expect([named.code, named.out]).toEqual([3, '(a file whose name holds a value):0: v1/old#KEY\n']);
  const odd = await leaks('-path=v1', fileWith('a\n\u001b[2J', valueOf('old')));
  expect(odd.out).toBe(`${home}/a\\u000a\\u001b[2J:1: v1/old#KEY\n`);
});

it('reads a namespace, by the flag or by the path', async () => {
  await write('sys/namespaces/team');
  await write('team/sys/mounts/apps/kv', { type: 'kv' });
  await write('team/apps/kv/a/b', { KEY: valueOf('team') });
  expect((await leaks('-namespace=team -path=apps/kv', leaky)).out).toBe(`${leaky}:8: apps/kv/a/b#KEY\n`);
  expect((await leaks('-path=team/apps/kv/a', leaky)).out).toBe(`${leaky}:8: team/apps/kv/a/b#KEY\n`);
});

describe('former versions', () => {
  const versions = ['first', 'destroyed', 'third', 'fourth', 'fourth'];
  const file = fileWith('versions.txt', versions.slice(0, 4).map(valueOf).join('\n'));
  const leakOf = (line: number, suffix = ''): string => `${file}:${String(line)}: history/mail#KEY${suffix}\n`;
  const FORMER_LEAKS = leakOf(1, ' (version 1)') + leakOf(3, ' (version 3)');

  beforeAll(async () => {
    await write('sys/mounts/history', { type: 'kv-v2' });
    for (const name of versions) await write('history/data/mail', { data: { KEY: valueOf(name) } });
    await write('history/destroy/mail', { versions: [2] });
  });

  it('are compared without the right to read metadata', async () => {
    const caller = await callerWith('path "history/data/*" { capabilities = ["read"] }');
    expect(await leaks('-path=history', file, caller)).toMatchObject({ code: 3, out: FORMER_LEAKS + leakOf(4) });
  });

  it('are named as left out if a policy denies them', async () => {
    const rule = 'capabilities = ["read"], denied_parameters = { version = [] }';
    const { out, err } = await leaks('-path=history', file, await callerWith(`path "history/data/*" { ${rule} }`));
    expect([out, err]).toEqual([leakOf(4), expect.stringContaining('Left out: former versions of 1 secret.')]);
  });

  it('are compared if the newest is deleted, until they are deleted too', async () => {
    await write('history/delete/mail', { versions: [4, 5] });
    expect(await leaks('-path=history/mail', file)).toMatchObject({ code: 3, out: FORMER_LEAKS });
    await write('history/undelete/mail', { versions: [5] });
    await write('history/delete/mail', { versions: [1, 3] });
    expect((await leaks('-path=history/mail', file)).out).toBe(leakOf(4));
  });
});

it('needs no right to list', async () => {
  const caller = await callerWith('path "secret/data/shop/dev*" { capabilities = ["read"] }');
  expect(await leaks('-path=secret/', leaky, caller)).toMatchObject({ code: 3, out: DEV_LEAKS });
});

it('leaves out what needs other rights, approval or MFA, and requests no approval', async () => {
  await write('identity/mfa/method/totp', { method_name: 'phone', issuer: 'a' });
  const caller = await callerWith(`
    path "secret/metadata/shop/*" { capabilities = ["list"] }
    path "secret/data/shop/dev*" { capabilities = ["read"] }
    path "secret/data/shop/deleted" { capabilities = ["read"] }
    path "secret/data/shop/mfa" { capabilities = ["read"], mfa_methods = ["phone"] }
    path "secret/data/shop/held" {
      capabilities = ["read"]
      control_group = { factor "f" { identity { group_names = ["leads"], approvals = 1 } } }
    }`);
  const requests = () => coffer('list sys/control-group/requests');
  const { code, out, err } = await leaks('-reason=a -path=secret/shop', leaky, caller);
  expect([code, out, err]).toEqual([3, DEV_LEAKS, expect.stringContaining('Left out: 3 secrets without access.')]);
  expect((await leaks('-path=secret/shop', clean, caller)).code).toBe(0);
  expect((await requests()).out).toBe('');
  await coffer('kv get secret/shop/held', caller);
  expect((await requests()).out).not.toBe('');
});

it('spends no use of a token', async () => {
  await write('sys/policies/acl/reader', { policy: 'path "secret/*" { capabilities = ["read"] }' });
  const token = (await write('auth/token/create', { policies: ['reader'], num_uses: 2 }))?.auth?.client_token;
  const { code, err } = await leaks('-path=secret', leaky, { VAULT_TOKEN: token });
  expect([code, err]).toEqual([2, expect.stringContaining('without num_uses')]);
  expect((await write('auth/token/lookup', { token }))?.data?.num_uses).toBe(2);
});

it("follows the project file's environments and references, and reads only KV", async () => {
  const environments = {
    dev: { paths: ['secret/shop/dev', 'totp/code/a'], variables: { OLD: 'a${v1/old#KEY}' } },
    next: { paths: ['secret/shop/next'] },
  };
  const project = fileWith('project.json', JSON.stringify({ address: process.env.VAULT_ADDR, environments }));
  const { code, out, err } = await coffer(['kv', 'leaks', leaky], { COFFER_PROJECT: project });
  expect([code, out]).toEqual([3, `${DEV_LEAKS}${leaky}:6: secret/shared#KEY\n${leaky}:7: v1/old#KEY\n`]);
  expect(err).toContain('Left out: totp/code/a, secret/shop/next.');
  const expired = await coffer(['kv', 'leaks', clean], { COFFER_PROJECT: project, VAULT_TOKEN: 'hvs.expired' });
  expect([expired.code, expired.err]).toEqual([2, expect.stringMatching(/^Nothing was checked/)]);
});

describe('an incomplete check', () => {
  const large = fileWith('large', '');
  truncateSync(large, 64 * 1024 * 1024 + 1);

  it.each([
    ['offline', '-address=unix:///nonexistent/coffer.sock -path=secret', clean, /Nothing was checked/],
    ['with a mistyped path', '-path=v1 -path=secret/shpo', clean, /Not everything was checked\.\nsecret\/shpo has no/],
    ['of a large file', '-path=v1', large, /exceeds 64 MiB/],
  ])('fails %s, unless that is allowed', async (_, flags, file, message) => {
    expect(await leaks(flags, file)).toMatchObject({ code: 2, err: expect.stringMatching(message) });
    expect(await leaks(`-allow-incomplete ${flags}`, file)).toMatchObject({
      code: 0,
      err: expect.stringMatching(message),
    });
  });

  it('results from a named pipe, which is read no further than the limit (needs Linux: /dev/zero)', async () => {
    const pipe = `${home}/pipe`;
    execFileSync('mkfifo', [pipe]);
    const writer = spawn('sh', ['-c', 'exec head -c 66M /dev/zero >"$0"', pipe], { stdio: 'ignore' });
    const ended = once(writer, 'exit');
    expect(await leaks('-path=v1', pipe)).toMatchObject({ code: 2, err: expect.stringContaining('exceeds 64 MiB') });
    expect(await ended).toEqual([null, 'SIGPIPE']);
  });

  const script = (second: object, warnings: readonly string[] = []): string => {
    scripted.routes = {
      'GET sys/internal/ui/mounts/kv': { data: { path: 'kv/', type: 'kv' } },
      'GET sys/secrets/search': { data: { keys: ['kv/a', 'kv/b'] }, warnings },
      'GET kv/a': { data: { KEY: valueOf('dev') } },
      'GET kv/b': second,
    };
    return `-address=${scripted.url} -path=kv`;
  };

  it.each([
    ['an error', [500, { errors: ['the storage has failed'] }]],
    ['a rate limit', [429, { errors: ['rate limit quota exceeded'] }]],
    ['a token that has just expired', [403, { errors: ['permission denied', 'invalid token'] }]],
    ["a proxy's denial", [403, { message: 'blocked' }]],
  ])('results from %s, and still reports a leak', async (_, response) => {
    const flags = script(response);
    expect(await leaks(flags, clean)).toMatchObject({ code: 2, err: expect.stringContaining('Error reading kv/b') });
    expect((await leaks(`-allow-incomplete ${flags}`, leaky)).code).toBe(3);
  });

  it('results from a mount that the search has skipped', async () => {
    const flags = script(DENIED, ['kv/ was not searched']);
    expect(await leaks(flags, clean)).toMatchObject({ code: 2, err: expect.stringContaining('was not searched') });
  });

  it('does not result from a denial. No request has MFA credentials or anything of the file', async () => {
    expect((await leaks(script(DENIED), clean, { VAULT_MFA: 'phone:123456' })).code).toBe(0);
    expect(scripted.received.map(({ route }) => route).sort()).toEqual(Object.keys(scripted.routes).sort());
    expect(JSON.stringify(scripted.received)).not.toMatch(/123456|clean\.txt|PORT/);
  });
});

it.each([
  [`kv leaks ${clean}`, 'No project file was found'],
  ['kv leaks -path=secret', 'Give -staged, -tracked or the files'],
  [`kv leaks -path= ${clean}`, '-path must be'],
  [`kv leaks -path=secret/../sys ${clean}`, '-path must be'],
  [`kv leaks -path=totp/code/a ${clean}`, 'is not in a KV mount'],
  [`kv leaks -path=secret -ignore=KEY ${clean}`, '-ignore must be'],
  [`kv leaks -allow-incomplete -path=secret ${home}/absent`, 'no such file or directory'],
  [`kv leaks -path=secret ${home}`, 'is a directory'],
])('rejects bad input %#', async (line, message) => {
  expect(await coffer(line)).toMatchObject({ code: 1, err: expect.stringContaining(message) });
});
