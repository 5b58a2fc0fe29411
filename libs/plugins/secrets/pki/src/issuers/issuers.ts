import { loopShare, onceForEach } from '@coffer/kernel';
import { badRequest, collection, failedWith, singleton } from '@coffer/sdk';
import type { ReadableView, RequestContext, StorageView } from '@coffer/sdk';
import { extensions, managedSigner, pemOf, readCertificate } from '@coffer/x509';
import type { Certificate, AnySigner } from '@coffer/x509';
import { checkHashBits, checkName, keys, secretOf, wholeSignerOf } from './keys.ts';
import type { Key } from './keys.ts';
import type { Pki } from '../pki.ts';
import type { Urls } from './urls.ts';

export const USAGES = ['crl-signing', 'issuing-certificates', 'ocsp-signing', 'read-only'] as const;

/** The certificate of an authority, with its key if that is here. */
export interface Issuer {
  readonly name: string;
  /** DER as base64. */
  readonly certificate: string;
  /** Empty where the key is elsewhere. */
  readonly keyId: string;
  /** What happens to certificates that would outlive this one. */
  readonly leafNotAfterBehavior: 'err' | 'always_enforce_err' | 'truncate' | 'permit';
  readonly usages: readonly string[];
  /** By their references; null: found by itself. */
  readonly manualChain: readonly string[] | null;
  readonly signatureAlgorithm: string;
  /** Null: those of the mount. */
  readonly urls: Urls | null;
  /** In wall-clock milliseconds; 0: it is good. */
  readonly revokedMs: number;
  /** Set while every chain from it to a root holds a revoked certificate. `ChainMonitor` maintains it. */
  readonly revokedInChain?: RevokedInChain | undefined;
  /** Names of the `disable_…_checks` fields that are true. Left out until one of them is written. */
  readonly disabledChecks?: readonly string[];
}

/** A CA certificate that its signer has revoked, in any mount of the cluster. */
export interface RevokedInChain {
  readonly serial: string;
  /** Whether it is the issuer's own certificate, and not one above it. */
  readonly isOwn: boolean;
}

export interface FoundIssuer {
  readonly id: string;
  readonly issuer: Issuer;
  readonly certificate: Certificate;
}

/** By their ids. */
export const issuers = collection<Issuer>('issuer/');
export const issuersConfig = singleton<{ readonly defaultId: string; readonly followsLatest: boolean }>(
  'config/issuers',
);

/** To read a certificate takes longer than to use it. */
export const certificateOf = onceForEach(({ certificate }: Issuer) =>
  readCertificate(Buffer.from(certificate, 'base64')),
);

export const issuerPem = ({ certificate }: Issuer): string => pemOf('CERTIFICATE', certificate);

export const allIssuers = async (view: ReadableView): Promise<readonly FoundIssuer[]> =>
  issuersWith(view, await issuers.list(view));

/** The ids of all issuers when the last one came. Mounts from before have none until their next one comes. */
const knownIds = singleton<{ readonly ids: readonly string[] }>('issuer-ids');

/** The same as `allIssuers`, from memory: each certificate comes with a chain, and a listing asks the disk. */
export async function issuersForChains(view: ReadableView): Promise<readonly FoundIssuer[]> {
  const known = await knownIds.get(view);
  return known ? issuersWith(view, known.ids) : allIssuers(view);
}

const ISSUERS_PER_SLICE = 8;

async function issuersWith(view: ReadableView, ids: readonly string[]): Promise<readonly FoundIssuer[]> {
  const found: FoundIssuer[] = [];
  for (const id of ids) {
    // Parsing a certificate that is not cached takes a millisecond.
    if (found.length > 0 && found.length % ISSUERS_PER_SLICE === 0) await loopShare();
    const issuer = await issuers.get(view, id);
    if (issuer) found.push({ id, issuer, certificate: certificateOf(issuer) });
  }
  return found;
}

/** @param reference an id, a name, or `default`. @returns undefined where there is none */
export async function lookUpIssuer(view: ReadableView, reference: string): Promise<FoundIssuer | undefined> {
  const wanted = reference === 'default' ? ((await issuersConfig.get(view))?.defaultId ?? '') : reference;
  if (wanted === '') return undefined;
  const issuer = await issuers.get(view, wanted);
  if (issuer) return { id: wanted, issuer, certificate: certificateOf(issuer) };
  return (await allIssuers(view)).find(({ issuer: { name } }) => name === wanted);
}

/** The same. @throws RequestError where there is none */
export async function findIssuer(view: ReadableView, reference: string): Promise<FoundIssuer> {
  const found = await lookUpIssuer(view, reference);
  if (found) return found;
  throw badRequest(notFound(reference));
}

/** The same for reads of an issuer: Terraform and hvac know a deleted one by status 500 and these words. */
export async function readIssuer({ view }: RequestContext, reference: string): Promise<FoundIssuer> {
  const found = await lookUpIssuer(view, reference);
  if (found) return found;
  throw failedWith(notFound(reference), { type: 'issuer-not-found' });
}

const notFound = (reference: string): string =>
  reference === 'default'
    ? 'no default issuer currently configured'
    : `unable to find PKI issuer for reference: ${reference}`;

function revokedInChainText({ serial, isOwn }: RevokedInChain): string {
  const revoked = isOwn ? `its certificate ${serial}` : `the certificate ${serial} above it`;
  const orRenewal = isOwn ? '' : ', or import a valid chain for this one';
  return (
    `the issuer cannot sign: ${revoked} was revoked by the CA that signed it. ` +
    `Create a new issuer and select it in config/issuers and the role's issuer_ref${orRenewal}`
  );
}

/** An issuer that may sign certificates, with its key. @throws RequestError */
export async function signingIssuer(
  view: ReadableView,
  reference: string,
): Promise<FoundIssuer & { readonly key: Key }> {
  const found = await lookUpIssuer(view, reference);
  if (!found) throw badRequest(`could not fetch the CA certificate (was one set?): ${notFound(reference)}`);
  if (!found.issuer.usages.includes('issuing-certificates'))
    throw badRequest(`the issuer is not allowed to sign certificates: its usage is ${found.issuer.usages.join(',')}`);
  if (found.issuer.revokedMs > 0) throw badRequest('the issuer was revoked and can no longer sign certificates');
  if (found.issuer.revokedInChain) throw badRequest(revokedInChainText(found.issuer.revokedInChain));
  const key = await keys.get(view, found.issuer.keyId);
  if (!key) throw badRequest('the issuer cannot sign: its private key is not in this mount');
  return { ...found, key };
}

/** @throws RequestError for a name that cannot be one, or is taken by another */
export async function checkIssuerName(view: ReadableView, name: string, ownId?: string): Promise<void> {
  checkName(name, 'issuer');
  // A reference is a name or an id.
  if (
    name !== '' &&
    (await allIssuers(view)).some(({ id, issuer }) => id !== ownId && [id, issuer.name].includes(name))
  )
    throw badRequest('issuer name already in use');
}

/** Keeps a certificate as an issuer; the first that has its key here is the default. @returns its id */
export async function keepIssuer({ mount }: Pki, view: StorageView, parts: IssuerParts): Promise<string> {
  const id = mount.random.uuid();
  await putIssuer(view, id, parts);
  if (parts.keyId !== '') await offerAsDefault(view, id);
  return id;
}

type IssuerParts = Pick<Issuer, 'name' | 'certificate' | 'keyId'> & Partial<Issuer>;

/** Stores a new issuer, with default settings for those that `parts` omits. */
export async function putIssuer(view: StorageView, id: string, parts: IssuerParts): Promise<void> {
  issuers.put(view, id, {
    leafNotAfterBehavior: 'err',
    usages: USAGES,
    manualChain: null,
    signatureAlgorithm: '',
    urls: null,
    revokedMs: 0,
    ...parts,
  });
  knownIds.put(view, { ids: await issuers.list(view) });
}

/** @param id of an issuer that can sign from now on */
export async function offerAsDefault(view: StorageView, id: string): Promise<void> {
  const config = await issuersConfig.get(view);
  if (!config?.defaultId || config.followsLatest)
    issuersConfig.put(view, { followsLatest: config?.followsLatest ?? false, defaultId: id });
}

/** Whether it names itself as its signer. An authority with a new key may have the name of the one that signs it. */
export const isSelfSigned = ({ issuerName, subjectName, authorityKeyId, subjectKeyId }: Certificate): boolean =>
  issuerName === subjectName && !(authorityKeyId && subjectKeyId && Buffer.compare(authorityKeyId, subjectKeyId) !== 0);

/** All that a certificate lets its issuer do. Clients refuse the lists of one without `cRLSign`. */
export const usagesOf = ({ maySignLists = true }: Certificate): readonly string[] =>
  USAGES.filter((usage) => maySignLists || usage !== 'crl-signing');

/** @param hashBits of signatures by RSA; 0 for 256. @throws RequestError for others */
export function signerOf(mount: Pki['mount'], key: Key, hashBits = 0, isPss = false): AnySigner {
  checkHashBits(hashBits);
  return signerWithHash(mount, key, key.type === 'ec' ? 0 : hashBits, isPss);
}

/** @param hashBits 0 for the size of the curve, or else 256 */
export function signerWithHash({ system }: Pki['mount'], key: Key, hashBits: number, isPss: boolean): AnySigner {
  const { type, bits } = key;
  const ofCurve = bits <= 256 ? 256 : bits === 384 ? 384 : 512;
  const signerType = type === 'rsa' || type === 'ec' ? type : wholeSignerOf(key);
  const algorithm = {
    type: signerType,
    hashBits: hashBits || (type === 'ec' ? ofCurve : 256),
    isPss: isPss && type === 'rsa',
  };
  return key.managedKey ? managedSigner(system, key.managedKey, algorithm) : { ...algorithm, secret: secretOf(key) };
}

/** @param der of a certificate. @throws RequestError */
export function readSentCertificate(der: Uint8Array): Certificate {
  try {
    return readCertificate(der);
  } catch (error) {
    throw badRequest(`unable to parse certificate: ${error instanceof Error ? error.message : 'malformed'}`);
  }
}

/** By which certificates and lists name the key that signed them. */
export const keyIdOf = ({ subjectKeyId }: Certificate, { publicKey }: Key): Uint8Array =>
  subjectKeyId ?? extensions.keyIdOf(Buffer.from(publicKey, 'base64'));
