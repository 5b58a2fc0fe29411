import { readObjects } from './secret-object.ts';
import { sharedRequests } from './shared-requests.ts';

const object =
  (secretKey: string) =>
  (secretArgs?: unknown, more = {}) => ({ secretPath: 'pki/issue/w', method: 'PUT', secretKey, secretArgs, ...more });
const [crt, key] = [object('certificate'), object('private_key')];
const [a, b] = [{ cn: 'a' }, { cn: 'b' }];

function plan(objects: object[]) {
  const warnings: string[] = [];
  const text = JSON.stringify(objects.map((one, index) => ({ objectName: `f${String(index)}`, ...one })));
  const requests = [...sharedRequests(readObjects(text), (message) => warnings.push(message)).values()];
  return { requests, warnings, sharing: requests.map((request) => requests.indexOf(request)).join('') };
}

it.each([
  ['nested keys in another order', [crt({ m: { x: 1, y: 2 } }), crt({ m: { y: 2, x: 1 } })], '00', 0],
  ['a query in another order', [crt(a, { secretPath: 'p?x=1&y=2' }), key(a, { secretPath: 'p/?y=2&x=1' })], '00', 0],
  ['PUT and POST', [crt(a), key(a, { method: 'POST' })], '00', 0],
  ['a quoted number', [crt({ ttl: 60 }), key({ ttl: '60' })], '00', 0],
  ['two interleaved pairs', [crt({ ...a, ttl: 1 }), crt({ ...b, ttl: 1 }), key(a), key(b)], '0101', 0],
  ['two pairs with compatible arguments', [crt(a), key(a), crt({ ...a, ttl: 1 }), key({ ...a, ttl: 1 })], '0022', 0],
  ['two versions', [crt(a, { secretPath: 'p?version=1' }), key(a, { secretPath: 'p' })], '01', 0],
  ['a read and a write', [crt(a), key(a, { method: 'GET' })], '01', 0],
  ['contradicting arguments', [crt(a), key(b)], '01', 1],
  ['a key that fits two certificates', [crt(a), crt(b), key()], '012', 1],
  ['arguments that are no map', [crt(a), key(['a'])], '01', 1],
])('shares the right responses for %s', (_, objects, expected, warningCount) => {
  const { sharing, warnings } = plan(objects);
  expect([sharing, warnings.length]).toEqual([expected, warningCount]);
});

it('sends the arguments of all objects that share a response', () => {
  const { requests, sharing } = plan([object('issuing_ca')(), key({ private_key_format: 'pkcs8' }), crt(a)]);
  expect(sharing).toBe('000');
  expect(requests[0]?.body).toEqual({ cn: 'a', private_key_format: 'pkcs8' });
});
