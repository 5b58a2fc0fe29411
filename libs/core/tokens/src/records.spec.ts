import { parseAccessor, parseToken } from './records.ts';

const stored = (text: string): Uint8Array => new TextEncoder().encode(text);

it('rows of data format 3 are read as they were written then', () => {
  const row =
    'r["id","acc","parent",["p"],"auth/x/login",{"a":"b"},"name",{"id":"root","path":""},"service",' +
    '1,2,3,4,5,6,true,7,["10.0.0.0/8"],"role","entity",false,{"wrapping":true}]';
  expect(parseToken(stored(row))).toEqual({
    ...{ saltedId: 'id', accessor: 'acc', parent: 'parent', policies: ['p'], path: 'auth/x/login' },
    ...{ metadata: { a: 'b' }, displayName: 'name', namespace: { id: 'root', path: '' }, type: 'service' },
    ...{ createdMs: 1, lastRenewedMs: 2, ttlSeconds: 3, explicitMaxTtlSeconds: 4, periodSeconds: 5, expiresMs: 6 },
    ...{ renewable: true, numUses: 7, boundCidrs: ['10.0.0.0/8'], role: 'role', entityId: 'entity' },
    ...{ noIdentityPolicies: false, wrapping: true },
  });
  expect(parseAccessor(stored('r["acc","id"]'))).toEqual({ accessor: 'acc', saltedId: 'id' });
});
