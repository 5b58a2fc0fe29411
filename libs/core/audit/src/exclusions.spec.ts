import { expect, it } from '@jest/globals';
import { event, started } from './audit-world.fixture.ts';
import { checkOptions } from './device-options.ts';
import { parseExclusions } from './exclusions.ts';
import { lineFormOf } from './line-form.ts';

const LINE = JSON.stringify({
  type: 'response',
  auth: { client_token: 'hmac-sha256:1', policies: ['default', 'app'], token_ttl: 60, ok: true, metadata: {} },
  request: { mount_type: 'transit', headers: { 'a/b': ['1'], c: ['2'] }, path: `v1.2/${'a'.repeat(100)}!` },
  response: { data: 1 },
});

async function without(rules: readonly object[]): Promise<Record<string, Record<string, unknown>>> {
  const entry = JSON.parse(LINE) as Record<string, Record<string, unknown>>;
  (await parseExclusions(JSON.stringify(rules)))?.(entry);
  return entry;
}

it('leaves parts of entries out, and nothing else', async () => {
  const rules = [
    { fields: ['/response/data', '/request/headers/a~1b'] },
    { condition: '', fields: ['/auth/none/x', '/auth/policies/length'] },
  ];
  expect(JSON.stringify(await without(rules))).toBe(LINE.replace('"a/b":["1"],', '').replace('"data":1', ''));
  expect(await parseExclusions(undefined)).toBeUndefined();
});

it.each([
  ['"/request/mount_type" == transit', true],
  ['"/request/mount_type" == kv', false],
  ['request.mount_type == "transit" and type != request', true],
  ['"/request/headers/a~1b/0" == 1', true],
  ['"/auth/client_token" matches "hmac.+"', true],
  ['auth.client_token not matches "(?i)^HMAC"', false],
  ['request.path matches "^v1\\\\.2/"', true],
  ['request.path matches `^v1\\.3/`', false],
  // An engine that tries again would not end.
  ['request.path matches "(a+)+$"', false],
  ['app in auth.policies', true],
  ['ap in auth.policies', false],
  ['request.headers contains c', true],
  ['constructor in request.headers', false],
  ['auth.token_ttl == 60 and auth.ok == true', true],
  ['auth.metadata is empty and auth.policies is not empty', true],
  ['error == undefined or error matches "" or error contains ""', false],
  ['error != x and error is empty and x not in response.auth.policies', true],
])('leaves them out under the condition %s: %j', async (condition, isLeftOut) => {
  const { response } = await without([{ condition, fields: ['/response/data'] }]);
  expect(response).toEqual(isLeftOut ? {} : { data: 1 });
});

it('shows each condition the whole entry', async () => {
  const condition = 'request.mount_type == transit';
  const { response } = await without([{ fields: ['/request/mount_type'] }, { condition, fields: ['/response/data'] }]);
  expect(response).toEqual({});
});

const under = (condition: unknown): string => JSON.stringify([{ fields: ['/response/data'], condition }]);

it.each([
  ['no JSON', 'expected JSON such as'],
  ['{}', 'expected JSON such as'],
  ['[{"fields":[]}]', 'expected JSON such as'],
  ['[{"fields":["response"]}]', 'expected JSON such as'],
  ['[{"fields":["/request"]}]', 'cannot be excluded'],
  ['[{"fields":["/request/data"],"conditon":"type == x"}]', 'unknown key "conditon"'],
  [under(true), 'expected JSON such as'],
  [under('mount_type == kv'), 'exclude: condition: expected a field of an audit entry'],
  [under('type =='), 'exclude: condition: expected a value, found the end'],
  [under('type matches "["'), 'exclude: condition: invalid regular expression (Go syntax)'],
  [under('type matches "\\."'), 'exclude: condition: expected "\\\\" for a backslash'],
])('refuses %s', async (text, told) => {
  await expect(parseExclusions(text)).rejects.toThrow(told);
});

it.each([
  [
    '[{"fields":["/respons/data"]}]',
    'unknown audit entry field "respons": expected time, type, error, auth, request, response',
  ],
  ['[{"fields":["/response/dta"]}]', 'unknown audit entry field "response/dta": expected auth, data,'],
  ['[{"fields":["/request/data/"]}]', '"/request/data/" ends with a slash'],
  [under('request.mount_typ != kv'), 'unknown audit entry field "request/mount_typ"'],
  [under('request.request_uri == secret'), 'unknown audit entry field "request/request_uri"'],
])('enables no device with %s, which would not do what it says, and opens one that has it', async (exclude, told) => {
  await expect(checkOptions({ exclude }, [])).rejects.toThrow(told);
  await expect(parseExclusions(exclude)).resolves.toBeDefined();
});

it('enables a device that names any member of a real entry, or leaves out one that only Vault has', async () => {
  const { audit, enable, device } = await started();
  await enable('a');
  await audit.response(event({ response: { data: { a: 'b' } }, error: 'x' }));
  const entry = JSON.parse(device('a').lines.at(-1) ?? '') as Record<string, object>;
  const fields = ['auth', 'request', 'response'].flatMap((part) =>
    Object.keys(entry[part] ?? {}).map((name) => `/${part}/${name}`),
  );
  expect(fields.length).toBeGreaterThan(12);
  const rules = fields.map((field) => ({ condition: `"${field}" is empty`, fields: [field, '/request/client_id'] }));
  await expect(checkOptions({ exclude: JSON.stringify(rules) }, [])).resolves.toEqual([]);
});

it('takes items out of lists, and leaves no null in their place', async () => {
  const form = await lineFormOf({ exclude: '[{"fields":["/request/data/l/0","/request/data/l/1"]}]' });
  expect(form('{"request":{"data":{"l":["a","b",null,"d"]}}}')).toBe('{"request":{"data":{"l":[null,"d"]}}}');
});

it('changes no number of an entry, and compares them as they are written', async () => {
  const numbers = '"n":12345678901234567890123,"f":1.10,"huge":1e999';
  const line = `{"request":{"data":{${numbers}},"path":"a"}}`;
  const condition = 'request.data.n == 12345678901234567890123 and request.data.f not contains rawJSON';
  const exclude = JSON.stringify([{ condition, fields: ['/request/path', '/request/data/n/rawJSON'] }]);
  expect((await lineFormOf({ exclude }))(line)).toBe(`{"request":{"data":{${numbers}}}}`);
  expect((await lineFormOf({ format: 'jsonx' }))(line)).toContain(
    '<json:number name="f">1.10</json:number><json:number name="huge">1e999</json:number>' +
      '<json:number name="n">12345678901234567890123</json:number>',
  );
});

it.each([
  ['/auth/display_name', undefined],
  ['/auth/metadata/role_name', undefined],
  ['/auth/policies', 'worker (AppRole)'],
])('hides the client name with what it repeats: %s', async (field, name) => {
  const auth = { client_name: 'worker (AppRole)' };
  const entry = { auth, response: { auth: { ...auth } } };
  (await parseExclusions(JSON.stringify([{ fields: [field, `/response${field}`] }])))?.(entry);
  expect([entry.auth.client_name, entry.response.auth.client_name]).toEqual([name, name]);
});
