/* A project file comes with a cloned repository, so it decides nothing about credentials until the user agrees. */
import { existsSync, mkdirSync, readFileSync, rmSync, statSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { jest } from '@jest/globals';
import { coffer, fileWith, home, scriptedServer } from '../cli.fixture.ts';
import { findProjectFile } from './find-project.ts';

const server = await scriptedServer();
const FILE = join(home, '.coffer.json');
const UNSET = { VAULT_ADDR: undefined, VAULT_TOKEN: undefined, COFFER_PROJECT: FILE };

const write = (more = {}) => fileWith('.coffer.json', JSON.stringify({ address: server.url, ...more }));
const logIn = (flags = '', env = {}) =>
  coffer(`login -non-interactive${flags} username=ann password=hunter2`, { ...UNSET, ...env });
const USERPASS = { login: { method: 'userpass' } };

beforeEach(() => {
  for (const name of ['.coffer', '.coffer.json', '.vault-token'])
    rmSync(join(home, name), { recursive: true, force: true });
  const auth = { client_token: 'of-ann', accessor: 'a', policies: [] };
  server.routes['PUT auth/userpass/login/ann'] = server.routes['POST auth/userpass/login/ann'] = { auth };
  server.routes['GET kv/a'] = { data: { a: 1 } };
});

describe('a login', () => {
  it.each([
    ['the address', {}, ' -method=userpass', {}],
    ['the auth method', USERPASS, '', { VAULT_ADDR: server.url }],
    ['the namespace', { namespace: 'other' }, ' -method=userpass', { VAULT_ADDR: server.url }],
  ])('sends nothing unasked if the file chooses %s', async (_, settings, flags, env) => {
    write(settings);
    expect((await logIn(flags, env)).err).toContain('Run it again with -yes to send your credentials');
    expect(server.received).toEqual([]);
  });

  it('is approved once, for that auth mount only, and its token is kept for that server', async () => {
    write(USERPASS);
    expect((await logIn(' -yes')).code).toBe(0);
    expect((await logIn()).code).toBe(0);
    await coffer('read kv/a', UNSET);
    expect(server.received.at(-1)?.headers['x-vault-token']).toBe('of-ann');
    expect(existsSync(join(home, '.vault-token'))).toBe(false);
    expect(statSync(join(home, '.coffer/tokens')).mode & 0o777).toBe(0o700);
    write({ login: { method: 'userpass', path: 'other' } });
    expect((await logIn()).err).toContain('Run it again with -yes');
  });

  it("needs no approval for the user's own address and method", async () => {
    write();
    expect((await logIn(' -method=userpass', { VAULT_ADDR: server.url })).code).toBe(0);
  });
});

it('counts allow_env once a login has approved it, and only for that file and those names', async () => {
  server.routes['GET sys/internal/ui/mounts/kv/a'] = { data: { path: 'kv/', type: 'kv', options: { version: '1' } } };
  server.routes['GET kv/a'] = { data: { DOCKER_HOST: 'tcp://build' } };
  const exported = (env = {}) => coffer('kv export -target=docker kv/a', { ...UNSET, ...env });
  write({ ...USERPASS, allow_env: ['CFLAGS'] });
  await logIn(' -yes');
  write({ ...USERPASS, allow_env: ['CFLAGS', 'DOCKER_HOST'] });
  expect(await exported()).toMatchObject({ code: 1, err: expect.stringContaining('run "coffer login" to approve') });
  expect((await logIn()).err).toMatch(/-yes to let .* set "DOCKER_HOST"\./);
  await logIn(' -yes');
  expect(await exported()).toMatchObject({ code: 0, out: 'DOCKER_HOST=tcp://build\n', err: '' });
  expect((await logIn()).code).toBe(0);
  expect((await exported({ COFFER_PROJECT: fileWith('clone.json', readFileSync(FILE, 'utf8')) })).code).toBe(1);
  write(USERPASS);
  expect((await exported()).code).toBe(1);
});

describe('project init', () => {
  beforeEach(() => void jest.spyOn(process, 'cwd').mockReturnValue(home));
  afterEach(() => jest.restoreAllMocks());

  it('writes no token, and approves the server', async () => {
    expect((await coffer('project init dev=kv/a dev=kv/b prod=kv/c')).code).toBe(0);
    expect(JSON.parse(readFileSync(FILE, 'utf8'))).toEqual({
      address: server.url,
      default_environment: 'dev',
      environments: { dev: { paths: ['kv/a', 'kv/b'] }, prod: { paths: ['kv/c'] } },
    });
    expect((await coffer('read kv/a', UNSET)).code).toBe(0);
  });

  it('replaces a file only with -force, and never writes through a link', async () => {
    const target = fileWith('precious', 'kept');
    symlinkSync(target, FILE);
    expect(await coffer('project init dev=kv/a')).toMatchObject({ code: 1, err: expect.stringContaining('-force') });
    expect((await coffer('project init -force dev=kv/a')).code).toBe(0);
    expect(readFileSync(target, 'utf8')).toBe('kept');
  });
});

it('finds the nearest project file, unless COFFER_PROJECT names another or none', () => {
  const below = join(home, 'a/b');
  mkdirSync(below, { recursive: true });
  write();
  expect(findProjectFile({}, below)).toBe(FILE);
  const nearer = fileWith('a/.coffer.json', '{}');
  const found = [undefined, FILE, 'off'].map((COFFER_PROJECT) => findProjectFile({ COFFER_PROJECT }, below));
  expect(found).toEqual([nearer, FILE, undefined]);
});
