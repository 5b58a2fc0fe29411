import { X509Certificate } from 'node:crypto';
import type { ClusterReader } from '../cluster-reader.ts';
import { pathsOf } from '../stored-namespaces.ts';
import { objectsAt } from './change.ts';
import type { Change, Source } from './change.ts';

/** An issuer whose mount has its private key. */
interface SigningIssuer {
  readonly mount: string;
  readonly id: string;
  /** Its ID, its name, and `default` if it is that. */
  readonly references: readonly unknown[];
  readonly certificate: X509Certificate;
}

async function readIssuers({ reader, namespaces }: Source): Promise<readonly SigningIssuer[]> {
  const issuers: SigningIssuer[] = [];
  for (const mount of namespaces.flatMap(({ engines }) => pathsOf(engines, 'pki')))
    for (const [id, details] of await reader.listDetails(`${mount}issuers/`)) {
      const stored = details.key_id ? await reader.read(`${mount}issuer/${id}/json`) : undefined;
      if (!stored) continue;
      const references = [id, details.issuer_name, ...(details.is_default ? ['default'] : [])];
      issuers.push({ mount, id, references, certificate: new X509Certificate(String(stored.certificate)) });
    }
  return issuers;
}

const issuersOfSource = new WeakMap<Source, Promise<readonly SigningIssuer[]>>();

const isSignedBy = (certificate: X509Certificate, signer: X509Certificate): boolean =>
  certificate.checkIssued(signer) && certificate.verify(signer.publicKey);

/** Returns the serial number of a revoked certificate if every chain through these issuers has one. */
async function revokedInChain(
  reader: ClusterReader,
  { certificate }: SigningIssuer,
  issuers: readonly SigningIssuer[],
): Promise<string | undefined> {
  if (isSignedBy(certificate, certificate)) return undefined;
  const serial = certificate.serialNumber.toLowerCase().replace(/..(?!$)/g, '$&:');
  const signers = issuers.filter((one) => isSignedBy(certificate, one.certificate));
  for (const { mount } of signers)
    if ((await reader.readOptional(`${mount}cert/${serial}`))?.revocation_time) return serial;
  // Without these, the search ends where cross-signed CAs form a cycle.
  const others = issuers.filter((one) => !signers.includes(one));
  let above: string | undefined;
  for (const signer of signers) {
    above = await revokedInChain(reader, signer, others);
    if (above === undefined) break;
  }
  return above;
}

async function isUsed(reader: ClusterReader, { mount, references }: SigningIssuer): Promise<boolean> {
  if (references.includes('default')) return true;
  for await (const [, role] of objectsAt(reader, `${mount}roles/`))
    if (references.includes(role.issuer_ref)) return true;
  return false;
}

export const REVOKED_ISSUERS: Change = {
  code: 'issuer-revoked',
  needsAction: true,
  change: 'The issuer stops issuing, because this CA certificate in its chain is revoked',
  remedy: "Have a valid CA sign a new issuer, and select that in config/issuers and each role's issuer_ref",
  async *find(namespace, source) {
    const reading = issuersOfSource.get(source) ?? readIssuers(source);
    issuersOfSource.set(source, reading);
    const issuers = await reading;
    const mounts = pathsOf(namespace.engines, 'pki');
    for (const issuer of issuers.filter(({ mount }) => mounts.includes(mount))) {
      const serial = await revokedInChain(source.reader, issuer, issuers);
      if (serial !== undefined && (await isUsed(source.reader, issuer)))
        yield { path: `${issuer.mount}issuer/${issuer.id}`, detail: serial };
    }
  },
};
