import { createSecureContext } from 'node:tls';
import { cheapCurvesOf } from './cheap-curves.ts';

it.each([
  ['3.5.0', false, 'X25519MLKEM768:X25519:prime256v1/secp384r1'],
  ['3.10.1', true, 'prime256v1/secp384r1'],
  ['3.0.17', false, 'X25519:prime256v1:secp384r1'],
  ['3.4.1+quic', true, 'prime256v1:secp384r1'],
])('lists only what OpenSSL %s accepts (FIPS mode: %s)', (version, isFips, expected) => {
  const ecdhCurve = cheapCurvesOf(version, isFips);
  expect(ecdhCurve).toBe(expected);
  expect(() => createSecureContext({ ecdhCurve })).not.toThrow();
});
