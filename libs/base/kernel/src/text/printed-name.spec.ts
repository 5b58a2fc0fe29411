import { loginName } from './client-name.ts';
import { matchesName, qualifiedName } from './printed-name.ts';

it.each([
  [' ann ', ' ann '],
  ['userpass/ann', 'userpass/ann'],
  ['ann (userpass)', 'userpass/ann'],
  ['ann (auth/eu/staff/)', 'eu/staff/ann'],
  ['ann (userpass) in team/', 'team/userpass/ann'],
  ['ann, ann@example.com (entity_452ae2310ad7)', 'entity/entity_452ae2310ad7'],
  [loginName('worker', 'approle'), 'approle/worker'],
  [loginName('Ann Lee', 'ldap', 'partners/'), 'partners/Ann Lee'],
  [loginName('bob (userpass) "x"', 'oidc'), 'oidc/bob (userpass) "x"'],
  ['token-ci from ann (userpass)', 'token-ci from ann (userpass)'],
  ['ann (', 'ann ('],
])('qualifies %j as %j', (typed, name) => expect(qualifiedName(typed)).toBe(name));

it.each([
  ['ann (userpass)', 'an', true],
  ['ann (userpass)', 'Userpass/Ann ', true],
  ['ann (userpass)', 'auth/userpass/ann', true],
  ['ann (userpass)', 'userpass-ann', true],
  ['token-ci from ann (userpass)', 'userpass/ann', true],
  ['userpass/ann', 'ann (userpass)', true],
  ['anna (userpass)', 'userpass/ann', false],
  ['anna (userpass)', 'ann (userpass)', false],
  ['ann (LDAP)', 'userpass/ann', false],
  ['ann (userpass)', 'ann (userpass) in the root namespace', false],
  ['ann (userpass) in the root namespace', 'ann (userpass) in the root namespace', true],
])('finds %j by %j: %s', (printed, filter, isFound) => expect(matchesName(printed, filter)).toBe(isFound));
