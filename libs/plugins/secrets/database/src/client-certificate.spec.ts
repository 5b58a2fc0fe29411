import { X509Certificate } from 'node:crypto';
import { systemClock, systemRandom } from '@coffer/kernel';
import type { MountContext, OffLoop } from '@coffer/sdk';
import { certify as authorityOf } from '@coffer/testing/certificates';
import { certify } from './client-certificate.ts';

const offLoop: OffLoop = async (work, ...given) => work.run(...given);

it('names nobody in a certificate so that a statement could end there', async () => {
  const authority = await authorityOf('CN=authority', { authority: true });
  const mount = {
    clock: systemClock,
    random: systemRandom,
    offLoop,
  } as unknown as MountContext;
  const config = {
    type: 'client_certificate',
    commonNameTemplate: '{{.DisplayName}}',
    caCert: authority.certPem,
    caPrivateKey: authority.keyPem,
    keyType: 'ed25519',
    keyBits: 0,
    signatureBits: 256,
  } as const;
  const names = { DisplayName: "x'; DROP USER root; --", RoleName: 'app', Username: 'u' };
  const made = await certify(mount, config, names, systemClock.nowMs() + 60_000);
  expect(made.commonName).toBe('x__ DROP USER root_ --');
  expect(new X509Certificate(made.certificate).subject).toBe(`CN=${made.commonName}`);
});
