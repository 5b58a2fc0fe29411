import { globSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connectionOf } from './connection.ts';
import { parseFlags } from './flags.ts';
import { approve } from './project/saved-logins.ts';

const A = { address: 'https://a.test', namespace: 'team' };
const OTHERS = [
  { ...A, address: 'https://b.test' },
  { ...A, address: 'http://a.test' },
  { ...A, address: 'https://a.test:8200' },
  { ...A, address: 'https://a.test/other' },
  { ...A, namespace: 'other' },
];
let home: string;

function connect(project: object, env = {}) {
  const file = join(home, 'project.json');
  writeFileSync(file, `\ufeff${JSON.stringify(project)}\r\n`, 'utf16le');
  return connectionOf(parseFlags([], []).flags, { COFFER_PROJECT: file, ...env });
}
const settingsOf = async (project: object, env = {}) => (await connect(project, env)).settings;
const logIn = async (project: object, token: string) => (await (await connect(project)).helper()).store(token);

beforeEach(() => {
  process.env.HOME = home = mkdtempSync(join(tmpdir(), 'coffer-home-'));
  writeFileSync(join(home, '.vault-token'), 'stored');
  approve(A);
});
afterEach(() => rmSync(home, { recursive: true }));

it.each(OTHERS)('needs approval for %j, and then has no credentials for it', async (other) => {
  await logIn(A, 'of-a');
  await expect(connect(other)).rejects.toThrow('not approved');
  approve(other);
  const env = { VAULT_TOKEN: 'own', COFFER_TOKEN: 'own', VAULT_MFA: 'totp:1' };
  expect(await settingsOf(other, env)).toMatchObject({ address: other.address, token: undefined, mfa: [] });
  await logIn(other, 'of-other');
  expect([(await settingsOf(A)).token, (await settingsOf(other)).token]).toEqual(['of-a', 'of-other']);
  expect(globSync(join(home, '.coffer/tokens/*')).map((path) => statSync(path).mode & 0o777)).toEqual([0o600, 0o600]);
});

it("uses the user's token for the user's address, and the file's namespace only for the file's", async () => {
  const own = { VAULT_ADDR: 'https://a.test:443/', VAULT_TOKEN: 'own' };
  await logIn(A, 'of-a');
  expect(await settingsOf(A, own)).toMatchObject({ token: 'own', namespace: 'team/' });
  expect(await settingsOf(A, { VAULT_NAMESPACE: 'x' })).toMatchObject({ token: 'of-a', namespace: 'x/' });
  const other = { address: 'https://b.test', token: 'stored', namespace: undefined };
  for (const name of ['VAULT_ADDR', 'VAULT_AGENT_ADDR']) {
    await expect(connect(A, { [name]: other.address })).rejects.toThrow('-namespace');
    expect(await settingsOf(A, { [name]: other.address, VAULT_NAMESPACE: 'root' })).toMatchObject(other);
  }
});

it('warns of another address, and of a namespace that the user has not approved', async () => {
  const warningOf = async (project: object) => (await connect(project, { VAULT_ADDR: A.address })).warning;
  expect(await warningOf(A)).toBeUndefined();
  expect(await warningOf({ address: A.address })).toBeUndefined();
  expect(await warningOf({ ...A, namespace: 'other' })).toContain('namespace "other"');
  expect(await warningOf({ address: 'https://b.test' })).toContain('Using https://a.test, not https://b.test');
});

it("keeps the token in the user's token helper, and takes no other token from it", async () => {
  const [helper, kept] = [join(home, 'helper'), join(home, 'kept')];
  writeFileSync(helper, `#!/bin/sh\nif [ $1 = get ]; then cat ${kept}; else cat >${kept}; fi`, { mode: 0o755 });
  writeFileSync(join(home, '.vault'), `token_helper = "${helper}"`);
  writeFileSync(kept, 'of-another-server');
  expect((await settingsOf(A)).token).toBeUndefined();
  await logIn(A, 'of-a');
  expect((await settingsOf(A)).token).toBe('of-a');
  expect(globSync(join(home, '.coffer/*/*')).map((path) => readFileSync(path, 'utf8'))).not.toContain('of-a');
  writeFileSync(kept, 'of-another-server');
  expect((await settingsOf(A)).token).toBeUndefined();
});
