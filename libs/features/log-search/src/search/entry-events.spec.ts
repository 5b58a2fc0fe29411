import { eventsOf } from './entry-events.ts';
import { entryAt } from './log-folder.fixture.ts';

const wrapped = (path = 'secret/data/app') => ({
  wrap_info: { ttl: 60, token: 't', accessor: 'a', creation_path: path },
});
const HELD = { ...wrapped(), warnings: ['hmac-sha256:aa'] };
const TOKEN = { auth: { client_token: 't' } };
const write = (path: string, more = {}) => ({ operation: 'update', path, ...more });
const entry = (request: object, response: object) =>
  entryAt(0, { auth: { policy_results: { allowed: true } }, request, response });

it.each([
  ['', {}, { data: {} }],
  ['held', {}, HELD],
  ['held', { wrap_ttl: 60 }, HELD],
  ['held', write('auth/token/create'), HELD],
  ['wrapped', { wrap_ttl: 60 }, wrapped()],
  ['wrapped', write('pki/issue/in-drill', { wrap_ttl: 60 }), HELD],
  ['login,token-issued', write('auth/userpass/login/ann'), TOKEN],
  ['login,token-issued', { path: 'auth/oidc/oidc/callback' }, TOKEN],
  ['token-issued,child-token', write('auth/token/create'), TOKEN],
  ['token-issued', write('auth/token/create', { data: { no_parent: true } }), TOKEN],
  ['token-renewed', write('auth/token/renew-self'), TOKEN],
  ['unwrapped,contains-token', write('sys/wrapping/unwrap'), TOKEN],
  ['unwrapped,contains-renewal,wrapped', write('sys/wrapping/rewrap'), wrapped('auth/token/renew')],
])('infers "%s" for %j from an entry of 0.4.0, and nothing from a newer one', (events, request, response) => {
  expect(eventsOf(entry(request, response)).join()).toBe(events);
  expect(eventsOf({ ...entry(request, response), events: [] })).toEqual([]);
});
