import { parseProject } from './project-file.ts';

const parse = (fields: object) => parseProject(JSON.stringify({ address: 'https://a.test', ...fields }), 'FILE');

it('has one form for an address, in which similar letters stand out', () => {
  expect(parse({ address: 'HTTPS://A.test:443/' }).address).toBe('https://a.test');
  expect(parse({ address: 'https://\u0430.test/vault/' }).address).toBe('https://xn--80a.test/vault');
});

it.each([
  ['address', { address: undefined }],
  ['address', { address: 'https://a.test@b.test' }],
  ['address', { address: 'https://a.test/v1/x?' }],
  ['address', { address: 'unix:///run/agent.sock' }],
  ['namespace', { namespace: 'a\r\nb' }],
  ['login.path', { login: { method: 'ldap', path: '../secret/public' } }],
  ['login.token_path', { login: { method: 'kubernetes', token_path: '~/.vault-token' } }],
  ['expected_variables', { expected_variables: 'PORT' }],
  ['allow_env', { allow_env: 'PATH' }],
  ['default_environment', { default_environment: 'constructor' }],
  ['resolve_references', { resolve_references: 'no' }],
  ['environments.dev.paths', { environments: { dev: { paths: 'secret/app' } } }],
  ['environments.dev.variables.PORT', { environments: { dev: { variables: { PORT: 80 } } } }],
])('names %s in the error for %j', (field, fields) => {
  expect(() => parse(fields)).toThrow(new RegExp(`FILE: .*"${field}"`));
});

it('rejects a second address, and does not quote a file that is not JSON', () => {
  expect(() => parseProject('{"address":"https://a.test","address":"https://b.test"}', 'FILE')).toThrow('twice');
  expect(() => parseProject('hvs.token', 'FILE')).toThrow(/FILE: not valid JSON at line 1, column 1: (?!.*hvs)/);
});
