import { Resolver } from 'node:dns/promises';
import { isIP } from 'node:net';
import type { Answer, StringAnswer, TxtAnswer } from 'dns-packet';
import { foldCase, queryServer } from './dns-exchange.ts';
import type { DnsResponse, NameServer } from './dns-exchange.ts';

type Type = 'A' | 'AAAA' | 'TXT';

/** For one query to one name server, and how often each is tried. */
const TIMEOUT_MS = 2500;
const TRIES = 2;
const CNAMES_MAX = 8;
const DNS_PORT = 53;
const NAME_LENGTH_MAX = 253;
const LABEL = /^[!-~]{1,63}$/;

const failure = (code: string): Error => Object.assign(new Error(`DNS lookup failed: ${code}`), { code });

/**
 * The addresses or texts of a name, or of the end of its CNAME chain. Node's resolver will not do for a proof of
 * control: it returns every record of a response, whichever name owns it.
 *
 * @param resolver `address:port`; '' for the system's name servers
 * @throws Error with a `code`: `ENOTFOUND`, `ENODATA`, `ETIMEOUT`, `ESERVFAIL`, `ELOOP`, …
 */
export async function recordsOf(
  name: string,
  type: Type,
  resolver: string,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const servers = (resolver === '' ? new Resolver().getServers() : [resolver]).map(serverOf);
  let owner = foldCase(name).replace(/\.$/, '');
  let answers: readonly Answer[] = [];
  const owned = (wanted: Type | 'CNAME') =>
    (answers as readonly (StringAnswer | TxtAnswer)[]).filter(
      (answer) => answer.type === wanted && answer.class === 'IN' && foldCase(answer.name) === owner,
    );
  for (let followed = 0; followed <= CNAMES_MAX; followed++) {
    // A name server without recursion stops at a CNAME that leaves its zone.
    if (owned('CNAME').length + owned(type).length === 0) answers = await answersTo(servers, owner, type, signal);
    const [alias] = owned('CNAME');
    if (!alias) {
      const records = owned(type).map(({ data }) => [data].flat().join(''));
      if (records.length === 0) throw failure('ENODATA');
      return records;
    }
    owner = foldCase(String(alias.data));
  }
  throw failure('ELOOP');
}

function serverOf(address: string): NameServer {
  const [, host = address, port = DNS_PORT] = isIP(address) ? [] : (/^\[?(.*?)\]?(?::(\d+))?$/.exec(address) ?? []);
  return { host, port: Number(port) };
}

/** Turns to the next server where one is silent or fails. */
async function answersTo(
  servers: readonly NameServer[],
  name: string,
  type: Type,
  signal: AbortSignal,
): Promise<readonly Answer[]> {
  // The library would encode any text.
  if (name.length > NAME_LENGTH_MAX || !name.split('.').every((label) => LABEL.test(label))) throw failure('EBADNAME');
  let lastError: unknown = failure('ENOSERVER');
  for (const server of Array.from({ length: TRIES }, () => servers).flat()) {
    signal.throwIfAborted();
    const timeout = AbortSignal.timeout(TIMEOUT_MS);
    let response: DnsResponse;
    try {
      response = await queryServer(server, name, type, AbortSignal.any([signal, timeout]));
    } catch (error) {
      lastError = timeout.aborted ? failure('ETIMEOUT') : error;
      continue;
    }
    if (response.rcode === 'NOERROR') return response.answers ?? [];
    if (response.rcode === 'NXDOMAIN') throw failure('ENOTFOUND');
    lastError = failure(`E${response.rcode}`);
  }
  throw lastError;
}
