import { detectFormat, parseImport } from './import-file.ts';
import { importWarnings } from './import-warnings.ts';

const warningsOf = (text: string) => importWarnings(parseImport(text, detectFormat(text)), detectFormat(text));
const VERSIONED = { data: { A: 'hunter2' }, metadata: { version: 1, created_time: '', destroyed: false } };

it.each([
  ['PW=hunter2\\$cd', /"PW".*backslash/],
  ['PW=hunter2$$cd', /"PW".*Compose/],
  ['URL=pg://$hunter2/x', /"URL": \$NAME.*-resolve-references/],
  ['URL=${hunter2:-2}', /"URL": \$\{…\}.*-resolve-references/],
  ['SMTP_PASSWORD:', /the word null/],
  ['A=encrypted:hunter2', /ciphertext/],
  ['A: op://hunter2/b', /reference/],
  ['BROWSER=hunter2', /"coffer run -allow-env=KEY"/],
  ['BUNDLE_PATH=/hunter2', /"coffer run -allow-env=KEY"/],
  [JSON.stringify({ request_id: '1', data: VERSIONED }), /"kv get".*"data\.data"/],
  [JSON.stringify(VERSIONED), /metadata/],
  ['apiVersion: v1\nkind: Secret\ndata: {A: hunter2}', /Kubernetes/],
  ['{"ARN": "a", "SecretString": "hunter2"}', /AWS/],
])('warns of %s without its value', (text, warning) => {
  expect(warningsOf(text)).toEqual([expect.stringMatching(warning)]);
  expect(warningsOf(text).join()).not.toContain('hunter2');
});

it.each(['A=\nPRICE=5$\nADDR=vault:8200', '{"A": "$B", "data": {}, "kind": "a"}'])('does not warn of %s', (text) => {
  expect(warningsOf(text)).toEqual([]);
});

it('gives a warning once, with all keys that it applies to', () => {
  expect(warningsOf('A=${X}\nB=plain\nC=${Y}')).toEqual([expect.stringMatching(/^"A", "C": \$\{…\} is stored/)]);
});
