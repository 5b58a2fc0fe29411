import { Resolver, lookup } from 'node:dns/promises';
import type { LookupAddress } from 'node:dns';
import { readFile } from 'node:fs/promises';
import { isIP } from 'node:net';
import { hostname, networkInterfaces } from 'node:os';
import { domainToASCII } from 'node:url';
import { fullNames, resolverSettings } from './resolver-settings.ts';

/** Where the system says how names are found. */
const FILES = { hosts: '/etc/hosts', resolver: '/etc/resolv.conf' };
/** How long a name server has for an answer, in milliseconds, and how often it is asked. */
const PATIENCE = { timeout: 2500, tries: 2 };

const LOOPBACK: readonly LookupAddress[] = [
  { address: '127.0.0.1', family: 4 },
  { address: '::1', family: 6 },
];

/** A name server that was asked does not know, for now. */
class NoAnswer extends Error {
  readonly code = 'EAI_AGAIN';
  /** None of them said anything at all. */
  readonly isSilent: boolean;

  constructor(name: string, reason: string) {
    super(`EAI_AGAIN ${name}: the DNS servers did not respond (${reason})`);
    this.isSilent = reason === 'ETIMEOUT' || reason === 'ECANCELLED';
  }
}

/**
 * The addresses of a host, as the system finds them: in the hosts file, by the name servers and search domains of
 * resolv.conf, or as the machine's own name. The system's own function takes a thread for as long as a name server is
 * silent, of the few that the storage uses, too; this takes none. Names that only other sources of nsswitch.conf know
 * are not found.
 *
 * @returns those first that this machine can probably reach; none for a name that is nowhere
 * @throws Error `EAI_AGAIN` where no name server answers, or the signal is aborted
 */
export async function systemAddresses(
  host: string,
  signal: AbortSignal,
  files = FILES,
): Promise<readonly LookupAddress[]> {
  const name = domainToASCII(host);
  const family = isIP(name || host);
  if (family !== 0) return [{ address: name || host, family }];
  if (process.platform !== 'linux' && files === FILES) return lookUp(name);
  const known = hostsNamed(name.replace(/\.$/, ''), await textOf(files.hosts));
  if (known.length > 0) return known;
  if (/(^|\.)localhost\.?$/.test(name)) return LOOPBACK;
  const settings = resolverSettings(await textOf(files.resolver), hostname());
  const found = name === '' ? [] : await firstFound(fullNames(name, settings), settings.servers, signal);
  return found.length === 0 && name === hostname().toLowerCase() ? ownAddresses() : reachableFirst(found);
}

/** Windows has neither file, and on macOS they omit the DNS servers of a VPN. @throws NoAnswer */
async function lookUp(name: string): Promise<readonly LookupAddress[]> {
  try {
    return name === '' ? [] : reachableFirst(await lookup(name, { all: true }));
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOTFOUND') return [];
    throw new NoAnswer(name, String(code));
  }
}

/** A file that is not there says nothing, as for the system. */
async function textOf(file: string): Promise<string> {
  try {
    return await readFile(file, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return '';
    throw error;
  }
}

function hostsNamed(name: string, text: string): readonly LookupAddress[] {
  return text.split('\n').flatMap((line) => {
    const [address = '', ...names] = line.replace(/#.*/, '').trim().toLowerCase().split(/\s+/);
    const family = isIP(address);
    return family !== 0 && names.includes(name) ? [{ address, family }] : [];
  });
}

async function firstFound(
  names: readonly string[],
  servers: readonly string[],
  signal: AbortSignal,
): Promise<readonly LookupAddress[]> {
  let failure: NoAnswer | undefined;
  for (const name of names) {
    try {
      const found = await ask(name, servers, signal);
      if (found.length > 0) return found;
    } catch (error) {
      if (!(error instanceof NoAnswer) || error.isSilent) throw error;
      // One domain may be out of order, and the name in another.
      failure ??= error;
    }
  }
  if (failure) throw failure;
  return [];
}

/** @throws NoAnswer */
async function ask(name: string, servers: readonly string[], signal: AbortSignal): Promise<readonly LookupAddress[]> {
  if (signal.aborted) throw new NoAnswer(name, 'ECANCELLED');
  // A new one each time: it asks from another port, so that nobody can guess where a forged answer would have to go.
  const resolver = new Resolver(PATIENCE);
  resolver.setServers(servers);
  const stop = (): void => resolver.cancel();
  signal.addEventListener('abort', stop, { once: true });
  const answers = await Promise.allSettled([resolver.resolve4(name), resolver.resolve6(name)]);
  signal.removeEventListener('abort', stop);
  const found = answers.flatMap((answer) => (answer.status === 'fulfilled' ? answer.value : []));
  if (found.length > 0) return found.map((address) => ({ address, family: isIP(address) }));
  const codes = answers.flatMap((answer) =>
    answer.status === 'rejected' ? [String((answer.reason as NodeJS.ErrnoException).code)] : [],
  );
  const reason = codes.find((code) => code !== 'ENODATA');
  if (reason === undefined || reason === 'EBADNAME' || codes.includes('ENOTFOUND')) return [];
  const error = new NoAnswer(name, reason);
  // The resolver itself turns to the next server only where one is silent.
  if (error.isSilent || servers.length === 1) throw error;
  return ask(name, servers.slice(1), signal);
}

function ownAddresses(): readonly LookupAddress[] {
  const outside = Object.values(networkInterfaces())
    .flatMap((addresses = []) => addresses)
    .filter(({ internal, scopeid = 0 }) => !internal && scopeid === 0);
  return outside.length === 0 ? LOOPBACK : outside.map(({ address }) => ({ address, family: isIP(address) }));
}

/** IPv4 first, unless this machine has IPv6 alone. Who tries one address tries the first. */
export function reachableFirst<T extends Pick<LookupAddress, 'family'>>(found: readonly T[]): readonly T[] {
  if (new Set(found.map(({ family }) => family)).size < 2) return found;
  const first = ownAddresses().some(({ family }) => family === 4) ? 4 : 6;
  return [...found.filter(({ family }) => family === first), ...found.filter(({ family }) => family !== first)];
}
