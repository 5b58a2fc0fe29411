import { parseLease } from './records.ts';

it('a row of data format 3 is read as it was written then', () => {
  const row = 'r[{"id":"root","path":""},"mount","auth/x/login/","id",1,2,true,3,{"isWrapping":true}]';
  expect(parseLease(new TextEncoder().encode(row))).toEqual({
    ...{ id: 'auth/x/login/hid', namespace: { id: 'root', path: '' }, mountAccessor: 'mount', path: 'auth/x/login/' },
    ...{ saltedTokenId: 'id', issuedMs: 1, lastRenewedMs: 0, expiresMs: 2, dueMs: 2, renewable: true },
    ...{ ttlSeconds: 3, maxTtlSeconds: 0, isWrapping: true },
  });
});
