import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { jest } from '@jest/globals';
import { DENIED, HELD, coffer, fileWith, home, scriptedServer } from '../cli.fixture.ts';
import type { Scripted } from '../cli.fixture.ts';

const server = await scriptedServer();
const OUTPUT = join(home, 'output');
const LEASE = { lease_id: 'db/creds/app/1', lease_duration: 3600, renewable: false };
const REVOKE = 'PUT sys/leases/revoke/db/creds/app/1';

function serve(path: string, type: string, response: object): void {
  server.routes[`GET sys/internal/ui/mounts/${path}`] = { data: { path: path.replace(/\/.*/, '/'), type } };
  server.routes[`GET ${path}`] = response;
}

beforeEach(() => {
  rmSync(OUTPUT, { force: true });
  serve('kv/app', 'kv', { data: { A: 'app', B: 'app', LINK: '${kv/other#A}' } });
  serve('kv/other', 'kv', { data: { A: 'other' } });
  serve('db/creds/app', 'database', { ...LEASE, data: { username: 'ann', password: 'hunter2' } });
  server.routes['GET auth/token/lookup-self'] = { data: { ttl: 0 } };
  server.routes[REVOKE] = [204];
});

// The command ends its process with a timer of 0 ms, which a later timer follows.
beforeAll(() => void jest.spyOn(process, 'exit').mockImplementation(() => undefined as never));
afterAll(() => setTimeout(1));

/** `-supervise` keeps the program from replacing the test's process. */
async function run(flags: string, script = 'true', env = {}) {
  const words = ['run', '-supervise', ...flags.split(' ').filter(Boolean), '--', 'sh', '-c', `exec >"$0"; ${script}`];
  const result = await coffer([...words, OUTPUT], env);
  return { ...result, printed: existsSync(OUTPUT) ? readFileSync(OUTPUT, 'utf8').trim() : undefined };
}

const routes = (): string[] => server.received.map(({ route }) => route);

describe('the variables', () => {
  const environments = { dev: { paths: ['kv/app'] }, prod: { paths: ['kv/other'], variables: { B: 'file' } } };
  const project = (more = {}) => ({
    COFFER_PROJECT: fileWith(
      'project.json',
      JSON.stringify({ address: server.url, default_environment: 'dev', environments, ...more }),
    ),
  });

  it.each([
    ['-path=kv/app -path=kv/other', 'other app ${kv/other#A}'],
    ['-path=kv/other -path=kv/app', 'app app ${kv/other#A}'],
    ['-path=kv/app -resolve-references -set=B=set', 'app set other'],
  ])("of %s override the caller's", async (flags, printed) => {
    expect(await run(flags, 'echo "$A $B $LINK"', { A: 'caller' })).toMatchObject({ code: 0, printed });
  });

  it.each([
    ['', {}, 'app app ${kv/other#A}'],
    ['', { resolve_references: true }, 'app app other'],
    ['-resolve-references=false', { resolve_references: true }, 'app app ${kv/other#A}'],
    ['-env=prod', {}, 'other file'],
    ['-env=prod -set=B=set', {}, 'other set'],
    ['-env=dev -path=kv/other', {}, 'other app ${kv/other#A}'],
    ['-path=kv/other', {}, 'other'],
    ['-set=B=set', {}, 'app set ${kv/other#A}'],
  ])('of "%s" follow a project file with %j', async (flags, settings, printed) => {
    expect(await run(flags, 'echo "$A $B $LINK"', project(settings))).toMatchObject({ code: 0, printed });
  });

  it('are limited to those that the project file expects', async () => {
    const result = await run('', 'true', project({ expected_variables: ['A', 'LINK'] }));
    expect(result).toMatchObject({ code: 1, printed: undefined, err: expect.stringContaining('sets "B"') });
  });

  it.each([
    ['-env=qa', 'has no environment "qa"'],
    ['-watch-interval=5s', 'needs -watch'],
    ['-watch -watch-interval=0s', 'at least 1s'],
    ['-wrap-ttl=1m', 'cannot be used'],
    ['-reference-scope=all', '-reference-scope must be'],
  ])('are not read with %s', async (flags, message) => {
    expect(await run(flags, 'true', project())).toMatchObject({ code: 1, err: expect.stringContaining(message) });
    expect(routes()).toEqual([]);
  });
});

describe('the program is not started', () => {
  it.each([
    ['is denied', DENIED, 'permission denied'],
    ['needs approval', HELD, 'needs approval'],
    ['is missing', [404, { errors: [] }], 'No value found at kv/other'],
    ['needs a login', [403, { errors: ['invalid token'] }], 'coffer login'],
  ])('if one path %s, and earlier leases are revoked', async (_, response, message) => {
    server.routes['GET kv/other'] = response;
    const result = await run('-path=db/creds/app -path=kv/other');
    expect(result).toMatchObject({ code: 2, printed: undefined, err: expect.stringContaining(message) });
    expect(routes()).toContain(REVOKE);
  });

  it.each([
    ['identity/oidc/token/app', 'identity'],
    ['identity/oidc/token/app', 'ns_identity'],
    ['sys/internal/specs', 'system'],
    ['auth/approle/role/ci/role-id', 'approle'],
  ])('for %s of the type %s, which is not read', async (path, type) => {
    serve(path, type, { data: { token: 'hunter2' } });
    expect((await run(`-path=${path}`)).err).toContain('is not in a secrets engine');
    expect(routes()).not.toContain(`GET ${path}`);
  });

  it("for a secret's reference to credentials that the user has not named", async () => {
    serve('kv/app', 'kv', { data: { URL: 'https://a.test/${db/creds/app#password}' } });
    expect((await run('-resolve-references -path=kv/app')).err).toContain('neither a KV secret nor a path');
    expect(routes()).not.toContain('GET db/creds/app');
  });

  it('for a path that leaves its mount', async () => {
    expect(await run('-path=kv/app -path=kv/../sys/x')).toMatchObject({ code: 1, printed: undefined });
  });
});

describe('dynamic credentials', () => {
  it('come from one lease, however often they are named', async () => {
    const flags = '-set=U=${db/creds/app#username} -set=P=${db/creds/app#password} -path=db/creds/app';
    expect(await run(flags, 'echo $U $P')).toMatchObject({ printed: 'ann hunter2', out: '', err: '' });
    expect(routes().filter((route) => route === 'GET db/creds/app')).toHaveLength(1);
  });

  it.each([
    ['', 0, true],
    ['', 7, true],
    ['-keep-leases', 0, false],
    ['-keep-leases', 7, true],
  ])('with "%s" and the exit code %d are revoked: %s', async (flag, code, isRevoked) => {
    expect((await run(`${flag} -path=db/creds/app`, `exit ${String(code)}`)).code).toBe(code);
    expect(routes().includes(REVOKE)).toBe(isRevoked);
  });

  it('are reported as possibly valid if their revocation fails', async () => {
    server.routes[REVOKE] = server.routes['PUT sys/leases/revoke'] = DENIED;
    expect((await run('-path=db/creds/app')).err).toContain('The lease db/creds/app/1 may still be valid');
  });
});

describe('a signal', () => {
  /** The program prints each signal that it gets, and exits with 0 on SIGTERM. */
  async function signalled(flags: string, ...signals: NodeJS.Signals[]) {
    const script = `trap 'echo HUP' HUP; trap 'echo TERM; exit 0' TERM; echo started
      i=0; while [ $((i += 1)) -le 400 ]; do sleep 0.05; done; echo 'no signal'`;
    const others = new Set(signals.flatMap((signal) => process.listeners(signal)));
    const result = run(flags, script);
    for (const [lines, signal] of signals.entries()) {
      while (!existsSync(OUTPUT) || readFileSync(OUTPUT, 'utf8').split('\n').length < lines + 2) await setTimeout(10);
      // A real signal would also reach the test runner's listeners.
      for (const listener of process.listeners(signal) as NodeJS.SignalsListener[])
        if (!others.has(listener)) listener(signal);
    }
    return result;
  }

  it('is forwarded once, and the program decides whether to exit', async () => {
    const result = await signalled('-path=kv/app', 'SIGHUP', 'SIGTERM');
    expect(result).toMatchObject({ code: 0, printed: 'started\nHUP\nTERM' });
  });

  it('revokes the credentials despite -keep-leases and the exit code 0', async () => {
    expect((await signalled('-keep-leases -path=db/creds/app', 'SIGTERM')).code).toBe(0);
    expect(routes()).toContain(REVOKE);
  });
});

describe('a secret that is also a folder', () => {
  beforeEach(() => {
    const list: Scripted = { data: { keys: ['db'] } };
    serve('kv/app/db', 'kv', { data: { C: 'db' } });
    server.routes['GET kv/app'] = ({ query }) => (query.list ? list : { data: { A: 'app' } });
  });

  it('starts nothing, also without a terminal', async () => {
    const err = expect.stringContaining('both a secret and a folder');
    expect(await run('-path=kv/app')).toMatchObject({ code: 2, err, printed: undefined });
  });

  it.each([
    ['-recursive', 'app db'],
    ['-recursive=false', 'app'],
    ['-path=kv/app/db', 'app db'],
  ])('is used as %s says', async (flag, printed) => {
    expect(await run(`-path=kv/app ${flag}`, 'echo "$A $C"')).toMatchObject({ code: 0, printed });
  });

  it.each([
    [403, 0],
    [429, 2],
    [503, 2],
  ])('is ruled out by a list with the status %d only if that is a denial', async (status, code) => {
    server.routes['GET kv/app'] = ({ query }) => (query.list ? [status, { errors: ['no'] }] : { data: { A: 'app' } });
    expect(await run('-path=kv/app')).toMatchObject({ code });
  });
});
