import { badRequest, collection } from '@coffer/sdk';
import type { DelegationContext, OffLoop, ReadableView, RequestContext } from '@coffer/sdk';
import { der, extensions, makingPair } from '@coffer/x509';
import { validChainOf } from '../est/client.ts';
import { certificates } from '../inventory/certificate-store.ts';
import { oneChainOf } from '../issuers/issuer-chain.ts';
import { issuers } from '../issuers/issuers.ts';
import { signAndKeep } from '../issuing/certify.ts';
import type { Wanted } from '../issuing/certify.ts';
import { ANY_ROLE } from '../issuing/role.ts';
import { serialKeyOfDer } from '../pki.ts';
import type { Pki } from '../pki.ts';
import { testingImplicitRejection } from './decrypt.work.ts';

/** A registration authority decrypts requests and signs responses, so that no CA key does. No API returns its key. */
export interface Ra {
  /** Secret. PKCS #8 as base64. */
  readonly secret: string;
  /** DER as base64. */
  readonly certificate: string;
}

/** By issuer ID. */
const ras = collection<Ra>('scep/ra/');

const KEY_BITS = 3072;
const SUBJECT = der.sequence(der.set(der.sequence(der.objectId('2.5.4.3'), der.printableText('SCEP RA'))));
/** id-kp-cmcRA. As the only extended key usage, it rules out TLS, S/MIME, code signing and OCSP. */
const RA_USAGE = '1.3.6.1.5.5.7.3.28';

/** Tested in each process: another node may have created the key. */
let isRuntimeSafe = false;

async function requireSafeRuntime(ra: Ra, offLoop: OffLoop): Promise<Ra> {
  isRuntimeSafe ||= await offLoop(testingImplicitRejection, ra.secret);
  if (isRuntimeSafe) return ra;
  throw badRequest("SCEP is not available: this node's OpenSSL lacks implicit rejection for RSA PKCS #1 v1.5");
}

/** The RA that a message is encrypted for, if it is valid. That of a former issuer keeps working. */
export async function raBySerial(
  view: ReadableView,
  serial: Uint8Array,
  { nowMs, offLoop }: DelegationContext,
): Promise<Ra | undefined> {
  const stored = await certificates.get(view, serialKeyOfDer(serial));
  const ra = stored?.issuerId ? await ras.get(view, stored.issuerId) : undefined;
  const isValid = ra && ra.certificate === stored?.certificate && (await validChainOf(view, ra.certificate, nowMs));
  return isValid ? requireSafeRuntime(ra, offLoop) : undefined;
}

/** Created on first use, and again with a new key after its revocation. It is valid as long as the issuer. */
export async function raOf(pki: Pki, issuer: Wanted['issuer'], context: RequestContext): Promise<Ra> {
  const { view, nowMs, offLoop } = context;
  const current = await ras.get(view, issuer.id);
  if (current && (await validChainOf(view, current.certificate, nowMs))) return requireSafeRuntime(current, offLoop);
  const { notBeforeMs, notAfterMs } = issuer.certificate;
  // The new certificate would be invalid too, and every request would create another.
  if (notAfterMs <= nowMs || (await oneChainOf(view, issuer)).some((ca) => ca.issuer.revokedMs > 0))
    throw badRequest('the issuer has expired, or a CA in its chain is revoked');
  const { secret, publicKey } = await offLoop(makingPair, KEY_BITS);
  const wanted: Wanted = {
    role: ANY_ROLE,
    issuer,
    subject: SUBJECT,
    publicKey: Buffer.from(publicKey, 'base64'),
    extensions: [
      extensions.basicConstraints(false),
      extensions.keyUsage(['DigitalSignature', 'KeyEncipherment']),
      extensions.extendedKeyUsage([RA_USAGE]),
    ],
    isNameless: false,
  };
  const { certificate } = await signAndKeep(pki, wanted, { notBeforeMs, notAfterMs }, context);
  for (const id of await ras.list(view)) if (!(await issuers.has(view, id))) ras.delete(view, id);
  ras.put(view, issuer.id, { secret, certificate });
  return requireSafeRuntime({ secret, certificate }, offLoop);
}
