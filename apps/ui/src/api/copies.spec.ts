import { execFileSync } from 'node:child_process';
import { commandOf, copiesOf, copiesOfWrite, quoted } from './copies.ts';

let namespace: string | null = null;
Object.assign(globalThis, { localStorage: { getItem: () => namespace ?? '' } });

/** The words that a program gets, when a shell runs the text. */
const wordsOf = (text: string): readonly string[] => {
  const programs = 'coffer() { printf "%s\\0" "$@"; }; curl() { coffer "$@"; };';
  const env = { VAULT_TOKEN: 'hvs.x', VAULT_ADDR: 'http://127.0.0.1:8200' };
  return execFileSync('sh', ['-c', `${programs} ${text}`], { env })
    .toString()
    .split('\0')
    .slice(0, -1);
};

const HOSTILE = ['a', "it's; rm -rf $HOME `x`", 'a b\n"c"', '$(touch /tmp/x)', '=ls', '!!'];

it.each(HOSTILE)('quotes %j so that a shell takes it for one word', (text) => {
  expect(wordsOf(`coffer ${quoted(text)}`)).toEqual([text]);
});

it.each(HOSTILE)('reads %j by each command', (path) => {
  namespace = null;
  const { 'Command line': command = '', curl = '' } = copiesOf({ path, does: 'read' });
  expect(wordsOf(command)).toEqual(['read', path]);
  const address = wordsOf(curl).at(-1) ?? '';
  expect(decodeURIComponent(address)).toBe(`http://127.0.0.1:8200/v1/${path}`);
  expect(curl).not.toMatch(/!(?!$)/);
});

it('stays in the namespace of the page', () => {
  namespace = 'team/a b';
  const { 'Command line': command = '', curl = '' } = copiesOf({ path: 'pki/certs', does: 'list' });
  expect(wordsOf(command)).toEqual(['list', '-namespace=team/a b', 'pki/certs']);
  expect(wordsOf(curl)).toEqual([
    '-H',
    'X-Vault-Token: hvs.x',
    '-H',
    'X-Vault-Namespace: team/a b',
    'http://127.0.0.1:8200/v1/pki/certs?list=true',
  ]);
  namespace = null;
});

it('takes no path for a flag, and none with wildcards for one of a policy', () => {
  expect(commandOf('kv get', ['-mount=secret'], '-help')).toBe('coffer kv get -mount=secret -- -help');
  expect(copiesOf({ path: 'auth/token/accessors', does: 'list', needsSudo: true }).Policy).toBe(
    'path "auth/token/accessors" {\n  capabilities = ["list", "sudo"]\n}',
  );
  expect(copiesOf({ path: 'secret/data/all*', does: 'read' }).Policy).toBeUndefined();
});

it('writes what is typed, and takes secrets from the shell', () => {
  const { 'Command line': command = '', curl } = copiesOfWrite(
    'auth/userpass/users/ann',
    { password: 'typed', policies: ["it's", 1.5] },
    new Set(['password']),
  );
  expect(curl).toBeUndefined();
  expect(command).not.toContain('typed');
  expect(command).toContain(`printf %s '{"policies":["it'\\''s",1.5]}' | coffer write`);
  expect(wordsOf(`PASSWORD='a b'; ${command}`)).toEqual(['write', 'auth/userpass/users/ann', '-', 'password=a b']);
  expect(wordsOf(copiesOfWrite('sys/step-down', {}, new Set())['Command line'] ?? '')).toEqual([
    'write',
    '-force',
    'sys/step-down',
  ]);
});
