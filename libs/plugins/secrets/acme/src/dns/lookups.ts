import { Resolver } from 'node:dns/promises';
import { reasonOf } from '@coffer/kernel';
import { RequestError, badRequest, isOpenAddress, reachableFirst } from '@coffer/sdk';
import type { Config } from '../records.ts';
import type { ProviderSettings, TxtRecord } from './dns-provider.ts';
import { ALLOWING, challengeName, isDnsName, isInZone, nameServerOf, plainName } from './names.ts';

const PATIENCE = { timeout: 2500, tries: 2 };
const ALIASES_MAX = 8;
const NAME_SERVERS_MAX = 13;
const FAMILIES = [{ family: 4 }, { family: 6 }];

/**
 * Asks one name server, or those of the system.
 *
 * @returns nothing where the name has no such record
 * @throws RequestError `outside-failed`
 */
async function ask<T>(
  server: string,
  what: string,
  signal: AbortSignal,
  question: (resolver: Resolver) => Promise<T[]>,
): Promise<T[]> {
  signal.throwIfAborted();
  const resolver = new Resolver(PATIENCE);
  if (server !== '') resolver.setServers([server]);
  const cancel = (): void => resolver.cancel();
  signal.addEventListener('abort', cancel);
  try {
    return await question(resolver);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENODATA' || code === 'ENOTFOUND') return [];
    const who = server === '' ? 'the system resolvers' : server;
    throw new RequestError('outside-failed', `querying ${who} for ${what}: ${code ?? reasonOf(error)}`);
  } finally {
    signal.removeEventListener('abort', cancel);
  }
}

async function aliasOf(name: string, { resolver }: Config, signal: AbortSignal): Promise<string | undefined> {
  const [alias] = await ask(resolver, `the CNAME of ${name}`, signal, (dns) => dns.resolveCname(name));
  return alias === undefined ? undefined : plainName(alias);
}

/**
 * Whether the CNAME at the place of a domain's record is only that of `*.domain`, which gives way to a record. A
 * wildcard further up does not count: a record below the domain would hide the domain itself from it (RFC 4592).
 */
async function isOwnWildcard(domain: string, config: Config, signal: AbortSignal): Promise<boolean> {
  const names = [challengeName(domain), `_no-such-name.${domain}`, domain];
  const [ours, beside, above] = await Promise.all(names.map((name) => aliasOf(name, config, signal)));
  return ours === beside && ours !== above;
}

/** Where the authority will look for the record of a domain. @throws RequestError where that is not in the zone */
export async function placeOf(domain: string, zone: string, config: Config, signal: AbortSignal): Promise<string> {
  const first = challengeName(domain);
  let name = first;
  for (let followed = 0; followed <= ALIASES_MAX; followed++) {
    const alias = await aliasOf(name, config, signal);
    if (alias === undefined) {
      if (isDnsName(name) && isInZone(name, zone)) return name;
      if (isInZone(first, zone) && (await isOwnWildcard(domain, config, signal))) return first;
      throw badRequest(`the record for ${domain} belongs at ${name}: expected a name in ${zone}, or a CNAME to one`);
    }
    name = alias;
  }
  throw badRequest(`${first} leads through more than ${String(ALIASES_MAX)} CNAMEs`);
}

/**
 * One address of each name server of the zone. The zone's owner chose them, so the mount's rules hold for them.
 *
 * @throws RequestError where there is none
 */
export async function serversOf(
  { zone, checkServers }: Pick<ProviderSettings, 'zone' | 'checkServers'>,
  { resolver, allowedAddresses: allowed }: Config,
  signal: AbortSignal,
): Promise<readonly string[]> {
  if (checkServers.length > 0) return checkServers.map((server) => nameServerOf('check_servers', server, allowed));
  const hosts = await ask(resolver, `the name servers of ${zone}`, signal, (dns) => dns.resolveNs(zone));
  const answers = await Promise.allSettled(
    hosts.slice(0, NAME_SERVERS_MAX).map(async (host) => {
      for (const { family } of reachableFirst(FAMILIES)) {
        const all = await ask(resolver, host, signal, (dns) =>
          family === 4 ? dns.resolve4(host) : dns.resolve6(host),
        );
        if (all.length > 0) return all.filter((address) => isOpenAddress(address, allowed)).slice(0, 1);
      }
      return [];
    }),
  );
  const found = answers.flatMap((answer) => (answer.status === 'fulfilled' ? answer.value : []));
  if (found.length > 0) return found;
  const failure = answers.find((answer) => answer.status === 'rejected');
  if (failure) throw failure.reason;
  throw badRequest(`no address was found for a name server of ${zone}: ${ALLOWING}; or set check_servers`);
}

/**
 * Looks for records at the name servers of the zone themselves: a resolver would remember that they were missing. A
 * server that does not answer is passed over, as the authority will do.
 *
 * @returns what is missing where, in words; undefined if all is there
 * @throws RequestError where none answers
 */
export async function missingRecord(
  records: readonly TxtRecord[],
  settings: ProviderSettings,
  config: Config,
  signal: AbortSignal,
): Promise<string | undefined> {
  const missingAt = async (server: string): Promise<string | undefined> => {
    for (const { name, value } of records) {
      const texts = await ask(server, `the TXT of ${name}`, signal, (dns) => dns.resolveTxt(name));
      if (!texts.some((pieces) => pieces.join('') === value)) return `${server} does not return the record at ${name}`;
    }
    return undefined;
  };
  const answers = await Promise.allSettled((await serversOf(settings, config, signal)).map(missingAt));
  signal.throwIfAborted();
  const heard = answers.filter((answer) => answer.status === 'fulfilled');
  if (heard.length === 0) throw (answers[0] as PromiseRejectedResult).reason;
  return heard.find(({ value }) => value !== undefined)?.value;
}
