import type { Row } from './access-api.ts';
import { isUnused, matches } from './row-filter.ts';

const ROW = {
  name: 'userpass/Ann',
  login: '',
  path: 'secret/data/pay/db',
  capabilities: ['read'],
  conditions: [{ description: 'needs approval' }],
  grants: [{ policy: 'shop', group: 'staff', via: ['engineers'] }],
} as unknown as Row;

describe('the filters of an access review', () => {
  it.each([
    ['', true],
    ['ann READ', true],
    ['engineers staff shop approval', true],
    ['ann (userpass)', true],
    ['userpass-ann', true],
    ['secret/pay/db', true],
    ['ann (LDAP)', false],
    ['ann delete', false],
    ['.*', false],
    ['undefined', false],
  ])('match %j: %s', (filter, expected) => expect(matches(ROW, filter)).toBe(expected));

  it.each([
    [{}, true],
    [{ type: 'group' as const }, false],
    [{ last_used: '2026-05-01T00:00:00Z' }, true],
    [{ last_used: '2026-05-01T00:00:01Z' }, false],
  ])('count %j as unused: %s', (use, expected) =>
    expect(isUnused({ ...ROW, ...use }, '2026-05-31T00:00:00Z')).toBe(expected),
  );
});
