import type { Route } from '@coffer/core-api';
import { field } from '@coffer/sdk';
import { fieldChanges } from './review-fields.ts';
import { HIDDEN, shownValue } from '@coffer/core-authorizer';

const text = field.string('');

it.each([
  ['note', field.string('', { secret: true }), 'a', HIDDEN],
  ['new_token', text, 'a', HIDDEN],
  ['connection_url', text, 'host=db password=a', HIDDEN],
  ['certificate', text, '-----BEGIN EC PRIVATE KEY-----', HIDDEN],
  ['endpoint', text, 'https://a:b c@host', HIDDEN],
  ['jwks_url', text, 'https://host/keys?sig=a', `https://host/keys?${HIDDEN}`],
  ['url', text, 'https://host/hook/a', `https://host/${HIDDEN}`],
  ['url', text, 'ldap://a/dc=x,ldap://b', `ldap://a/${HIDDEN},ldap://b`],
  ['creation_statements', text, '/*://?*/GRANT -- PRIVATE KEY', '/*://?*/GRANT -- PRIVATE KEY'],
  ['description', text, 'see db://a:b@host first', `see db://${HIDDEN} first`],
  ['policies', field.strings(''), ['admin', 'PRIVATE KEY'], ['admin', HIDDEN]],
  ['options', field.map(''), { a: 1 }, HIDDEN],
  ['config', field.map('', { members: { ttl: text } }), { ttl: '1h', a: 1 }, { ttl: '1h', a: HIDDEN }],
])('hides what may be secret in %s', (name, declared, value, shown) => {
  expect(shownValue(name, declared, value)).toEqual(shown);
});

it.each([
  ['a built-in path', {}, {}, { from: 'old', to: 'from the path' }],
  ['an external plugin', { external: {} }, {}, { to: HIDDEN }],
  ['a path with arbitrary fields', {}, { arbitraryFields: true }, { to: HIDDEN }],
])('shows only what is certain of %s', (_, entry, traits, shown) => {
  const route = { mount: { entry }, path: { fields: { name: text }, ...traits }, captures: { name: 'from the path' } };
  expect(fieldChanges(route as unknown as Route, { name: 'ignored' }, { name: 'old' })).toEqual([
    { field: 'name', ...shown },
  ]);
});
