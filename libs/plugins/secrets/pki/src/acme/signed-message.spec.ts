import { generateKeyPairSync, sign } from 'node:crypto';
import { checksAtOnce } from '@coffer/testing';
import { accountKeyOf } from './account-key.ts';
import { messageOf, verifiedPayload } from './signed-message.ts';

it.each([
  ['P-384', '384'],
  ['P-521', '512'],
])('checks one signature of %s at a time, and none of who has hung up', async (namedCurve, bits) => {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve });
  const key = await accountKeyOf({ ...publicKey.export({ format: 'jwk' }) });
  const header = Buffer.from(JSON.stringify({ alg: `ES${bits}` })).toString('base64url');
  const signature = sign(`sha${bits}`, Buffer.from(`${header}.`), { key: privateKey, dsaEncoding: 'ieee-p1363' });
  const message = messageOf({ protected: header, payload: '', signature: signature.toString('base64url') });
  const client = new AbortController();
  const asker = { connection: { remoteAddress: '10.0.0.1', remotePort: 1 }, signal: client.signal };
  const all = (): Promise<unknown> =>
    Promise.all(Array.from({ length: 8 }, () => verifiedPayload(message, key, asker)));
  expect(await checksAtOnce(all)).toBe(1);
  client.abort();
  expect(await checksAtOnce(() => expect(all()).rejects.toMatchObject({ status: 504 }))).toBe(0);
});
