import { ApiClient } from '@coffer/api-client';
import { DENIED, scriptedServer } from '../cli.fixture.ts';
import type { Received, Scripted } from '../cli.fixture.ts';
import { clientSettings } from '../http-flags.ts';
import { parseFlags } from '../flags.ts';
import { Printer } from '../output/printer.ts';
import { ProgramSecrets, changedNames } from './program-secrets.ts';

const server = await scriptedServer();
const INVALID_TOKEN: Scripted = [403, { errors: ['invalid token'] }];
let secrets: ProgramSecrets;
let warnings: string[];
/** The names in the folder at the watched path. */
let below: string[];
beforeEach(() => void (below = []));

/** Responds with each in turn, and then keeps the last. */
const inTurn =
  (...responses: Scripted[]) =>
  (): Scripted =>
    (responses.length > 1 ? responses.shift() : responses[0]) ?? {};

function watch(path: string, type: string, respond: (request: Received) => Scripted, env = {}): void {
  server.routes[`GET sys/internal/ui/mounts/${path}`] = { data: { path: path.replace(/\/.*/, '/'), type } };
  server.routes[`GET ${path}`] = (request) => (request.query.list ? { data: { keys: below } } : respond(request));
  server.routes['GET auth/token/lookup-self'] = { data: { ttl: 0 } };
  warnings = [];
  const client = new ApiClient(clientSettings(parseFlags([], []).flags, process.env, 'first'));
  const write = (text: string): void => void warnings.push(text);
  const print = new Printer('table', undefined, { out: write, err: write, exact: write }, undefined);
  const helper = () => Promise.resolve({ get: () => 'second', store: () => undefined });
  secrets = new ProgramSecrets(
    { client, probe: client, print, helper, env },
    { paths: [path], variables: [], resolvesReferences: false, allowed: [], watchIntervalMs: 1 },
  );
}

const next = async () => Object.fromEntries((await secrets.nextChange(await secrets.read())) ?? []);
const revoked = (): string[] => server.received.flatMap(({ route }) => /revoke\/db\/(.*)/.exec(route)?.[1] ?? []);
afterEach(() => secrets.close());

it('keeps the values through failed reads, warns once, and returns the next change', async () => {
  const [old, changed] = [{ data: { A: '1' } }, { data: { A: '2' } }];
  watch('kv/app', 'kv', inTurn(old, old, DENIED, DENIED, old, changed));
  expect(await next()).toEqual({ A: '2' });
  expect(warnings).toEqual([expect.stringContaining('The program keeps its current values')]);
});

it("keeps a folder's values while a new secret has its path", async () => {
  const missing: Scripted = [404, { errors: [] }];
  below = ['db'];
  server.routes['GET sys/internal/ui/mounts/kv/app/db'] = { data: { path: 'kv/', type: 'kv' } };
  server.routes['GET kv/app/db'] = inTurn({ data: { A: '1' } }, { data: { A: '2' } });
  watch('kv/app', 'kv', inTurn(missing, { data: { B: 'hiding' } }, missing));
  expect(await next()).toEqual({ A: '2' });
  expect(warnings).toEqual([expect.stringContaining('both a secret and a folder')]);
});

it('counts an added and a removed variable as changes', () => {
  const of = (values: object) => new Map<string, string>(Object.entries(values));
  expect(changedNames(of({ A: '1', B: '1', C: '1' }), of({ A: '1', B: '2', D: '1' }))).toEqual(['B', 'C', 'D']);
});

it("takes a static role's rotation for a change, but not its TTL", async () => {
  const role = (password: string, ttl: number) => ({ data: { password, ttl, last_vault_rotation: password } });
  watch('db/static-creds/app', 'database', inTurn(role('a', 9), role('a', 8), role('b', 7)));
  expect(await next()).toEqual({ password: 'b', last_vault_rotation: 'b' });
});

it('keeps the current credentials while it watches', async () => {
  watch('db/creds/app', 'database', () => ({ lease_id: 'db/a', lease_duration: 3600, data: { username: 'a' } }));
  server.routes['PUT sys/leases/revoke/db/a'] = [204];
  const waiting = secrets.nextChange(await secrets.read());
  expect(secrets.leaseIds).toEqual(['db/a']);
  await secrets.close();
  expect([await waiting, revoked()]).toEqual([undefined, ['a']]);
});

it('replaces credentials only once their lease is gone, and revokes the former ones after the restart', async () => {
  const lease = (id: string) => ({ lease_id: `db/${id}`, lease_duration: 3600, data: { username: id } });
  watch('db/creds/app', 'database', inTurn(lease('a'), lease('b')));
  server.routes['PUT sys/leases/lookup'] = inTurn({}, DENIED, [400, { errors: ['invalid lease'] }], {});
  server.routes['PUT sys/leases/revoke/db/a'] = server.routes['PUT sys/leases/revoke/db/b'] = [204];
  expect(await next()).toEqual({ username: 'b' });
  expect([server.bodies('PUT sys/leases/lookup').length, secrets.leaseIds]).toEqual([3, ['db/a', 'db/b']]);
  const waiting = secrets.nextChange(new Map([['username', 'b']]));
  expect(secrets.leaseIds).toEqual(['db/b']);
  await secrets.close();
  expect([await waiting, revoked().sort()]).toEqual([undefined, ['a', 'b']]);
});

it('creates no lease once it is closed', async () => {
  watch('db/creds/app', 'database', () => ({ lease_id: 'db/a', data: {} }));
  await secrets.close();
  await expect(secrets.read()).rejects.toThrow('the command is ending');
  expect(server.bodies('GET db/creds/app')).toEqual([]);
});

it.each([
  [{}, 'second'],
  [{ VAULT_TOKEN: 'first' }, 'first'],
])('with the environment %j, reads as "%s" after the token has failed', async (env, expected) => {
  const outcomes = inTurn({ data: { A: 'old' } }, INVALID_TOKEN, []);
  const respond = ({ headers }: Received): Scripted => {
    const outcome = outcomes();
    return Array.isArray(outcome) && outcome.length === 0 ? { data: { A: headers['x-vault-token'] } } : outcome;
  };
  watch('kv/app', 'kv', respond, env);
  expect(await next()).toEqual({ A: expected });
});
