import { ConfigError } from '@coffer/hcl';
import { parseServerConfig } from './load-server-config.ts';
import type { ServerConfig } from './server-config.ts';

const LISTENER = 'listener "tcp" { tls_disable = true }';
const parse = (text: string): ServerConfig => parseServerConfig(`${text}\n${LISTENER}`, 'f.hcl');

it('leaves to the pod what the file does not say', () => {
  const { storage, podRegistration, notes } = parse('storage "kubernetes" {}\nservice_registration "kubernetes" {}');
  expect(storage).toMatchObject({ kind: 'kubernetes', path: 'coffer', haEnabled: true });
  expect(storage).not.toHaveProperty('namespace');
  expect(podRegistration).toMatchObject({ replacesPods: false });
  expect(notes).toEqual([]);
});

it('takes what a tutorial says', () => {
  const { storage } = parse('storage "kubernetes" { namespace = "vault"\n path = "/vault/data" }');
  expect(storage).toMatchObject({ namespace: 'vault', path: '/vault/data' });
});

it.each([
  ['namespace = "a/b"', 'namespace: expected a Kubernetes name'],
  ['address = "10.0.0.1"', 'address: expected the URL of the API server'],
])('refuses %s', (setting, expected) => {
  expect(() => parse(`storage "kubernetes" { ${setting} }`)).toThrow(ConfigError);
  expect(() => parse(`storage "kubernetes" { ${setting} }`)).toThrow(expected);
});
