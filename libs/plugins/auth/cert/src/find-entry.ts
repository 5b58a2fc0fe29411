import { RequestError, badRequest } from '@coffer/sdk';
import type { ReadableView, RequestContext } from '@coffer/sdk';
import { X509Error, namesIn } from '@coffer/x509';
import type { CertLogins } from './cert-logins.ts';
import { config } from './config.ts';
import { entries } from './entry.ts';
import type { Entry } from './entry.ts';
import { judgingClient } from './judge-client.work.ts';
import type { ClientCertificate, Judgement, Link } from './judge-client.work.ts';
import { overdueError, overdueWarning } from './revocations.ts';
import { meetsRules } from './rules.ts';

interface NamedEntry {
  readonly name: string;
  readonly entry: Entry;
}

/** An entry that lets a client in. */
export interface Admission extends NamedEntry {
  readonly client: ClientCertificate;
  /** The error for this client, should its login fail later on. */
  readonly reject: () => RequestError;
}

/** One text for a certificate that nobody vouches for, and for an entry that is not there. */
const refusal = (
  text = 'invalid certificate or no client certificate supplied',
  data?: RequestError['data'],
): RequestError => new RequestError('invalid-credentials', text, { data });

/** What identifies a certificate in the metadata of tokens and of failed logins. */
export const describeClient = (client: ClientCertificate): Readonly<Record<string, string>> => ({
  common_name: client.commonName,
  serial_number: client.serialNumber,
  subject_key_id: client.subjectKeyId,
  authority_key_id: client.authorityKeyId,
});

/**
 * The first entry that lets the client in by the certificate of its connection.
 *
 * @param wanted the only one to look at; undefined for all
 * @param stored the certificates of an earlier login, in place of the connection's. They may have expired since
 * @throws RequestError
 */
export async function findEntry(
  engine: CertLogins,
  wanted: string | undefined,
  context: RequestContext,
  stored?: readonly string[],
): Promise<Admission> {
  const { view, request, nowMs } = context;
  const shown = stored ?? request.connection.clientCertificates;
  if (!shown) throw badRequest('no client certificate found');
  const candidates = await entriesOf(view, wanted);
  const trusted = authoritiesFor(shown, candidates);
  const { roleCacheSize, enableMetadataOnFailures, denyOverdueCrl } = await config.get(view);
  const judgement = await context.offLoop(judgingClient, shown, trusted, nowMs, roleCacheSize, stored !== undefined);
  if (!judgement) throw refusal();
  const { client, problem } = judgement;
  const reject = (text?: string): RequestError =>
    refusal(text, enableMetadataOnFailures ? describeClient(client) : undefined);
  if (problem !== undefined) throw reject(`failed to verify client's certificate: ${problem}`);
  let isTrusted = false;
  // As in Vault, entries for one certificate come before those for authorities.
  const [authorities, single] = [true, false].map((is) => candidates.filter(({ entry }) => entry.isAuthority === is));
  for (const { name, entry } of [...(single ?? []), ...(authorities ?? [])])
    for (const chain of chainsTo(entry, judgement)) {
      isTrusted = true;
      if (meetsRules(entry, client) && (await isInForce(engine, entry, chain, judgement, context))) {
        const [overdue] = await engine.revocations.overdue(nowMs, chain);
        if (overdue && denyOverdueCrl && overdue.deniedMs <= nowMs) throw reject(overdueError(overdue));
        if (overdue) context.warn(overdueWarning(overdue));
        return { name, entry, client, reject };
      }
    }
  throw isTrusted ? reject('no chain matching all constraints could be found for this login certificate') : reject();
}

async function entriesOf(view: ReadableView, wanted: string | undefined): Promise<NamedEntry[]> {
  const names = wanted ? [wanted] : await entries.list(view);
  const found = await Promise.all(names.map(async (name) => ({ name, entry: await entries.get(view, name) })));
  return found.flatMap(({ name, entry }) => (entry ? [{ name, entry }] : []));
}

/** Of many authorities only those that may have signed what the client has shown are worth a look. */
function authoritiesFor(shown: readonly string[], candidates: readonly NamedEntry[]): readonly string[] {
  const names = shown.map(namesOf);
  // The client may be a trusted authority itself.
  const wanted = new Set([...names.map(({ issuerName }) => issuerName), names[0]?.subjectName]);
  const certificates = candidates.filter(({ entry }) => entry.isAuthority).flatMap(({ entry }) => entry.trusted);
  return [...new Set(certificates.filter(({ subjectName }) => wanted.has(subjectName)).map(({ der }) => der))];
}

/** @throws RequestError for a certificate that OpenSSL takes, but is no DER */
function namesOf(certificate: string): ReturnType<typeof namesIn> {
  try {
    return namesIn(Buffer.from(certificate, 'base64'));
  } catch (error) {
    throw error instanceof X509Error ? refusal() : error;
  }
}

/** The ways from the client's certificate to one of the entry. */
function chainsTo({ isAuthority, trusted }: Entry, { chains, own }: Judgement): readonly (readonly Link[])[] {
  if (!isAuthority) return trusted[0]?.der === own.der ? [[own]] : [];
  return chains.filter((chain) => trusted.some(({ der }) => der === chain.at(-1)?.der));
}

/** Whether nobody on the way has taken a certificate back. */
async function isInForce(
  engine: CertLogins,
  { ocsp, trusted }: Entry,
  chain: readonly Link[],
  { hasExpired }: Judgement,
  context: RequestContext,
): Promise<boolean> {
  if (await engine.revocations.holdOne(chain)) return false;
  const [certificate, issuer = trusted.find(({ subjectName }) => subjectName === certificate?.issuerName)] = chain;
  // OCSP servers forget expired certificates.
  if (!ocsp.enabled || !certificate || hasExpired) return true;
  engine.ocsp.remember((await config.get(context.view)).ocspCacheSize);
  return engine.ocsp.isGood(certificate, issuer, ocsp, context);
}
