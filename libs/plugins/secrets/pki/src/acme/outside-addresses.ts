import { isIP } from 'node:net';
import { inCidrs, isAllowedFrom, isOpenAddress, reachableFirst } from '@coffer/sdk';
import type { AcmeConfig } from './acme-config.ts';
import { recordsOf } from './dns-records.ts';
import { AcmeProblem } from './problem.ts';

/** Where names and addresses of strangers are looked for. */
export type OutsideRules = Pick<AcmeConfig, 'allowed_internal_addresses' | 'dns_resolver'> &
  Partial<Pick<AcmeConfig, 'challenge_permitted_ip_ranges' | 'challenge_excluded_ip_ranges'>>;

const isInRanges = (address: string, rules: OutsideRules): boolean =>
  isAllowedFrom(address, rules.challenge_permitted_ip_ranges ?? []) &&
  !inCidrs(address, rules.challenge_excluded_ip_ranges ?? []);

/**
 * Where a host is that a client named. Clients do not hear whether a name is unknown or at a private address, nor at
 * which: names of the operator's network are none of their business. The cause says it, for the log.
 *
 * @throws AcmeProblem where it is nowhere, or only at addresses that are private or outside the challenge ranges
 */
export async function addressOf(host: string, config: OutsideRules, signal: AbortSignal): Promise<string> {
  const isAddress = isIP(host) !== 0;
  const found = isAddress ? [host] : await addressesOf(host, config, signal);
  const { allowed_internal_addresses: allowed } = config;
  const usable = found.find((address) => isOpenAddress(address, allowed) && isInRanges(address, config));
  if (usable !== undefined) return usable;
  if (isAddress && !isInRanges(host, config))
    throw new AcmeProblem('connection', `${host} is outside the IP ranges that config/acme permits for challenges`, {
      isFinal: true,
    });
  const hasRanges = config.challenge_permitted_ip_ranges?.length || config.challenge_excluded_ip_ranges?.length;
  const expected = `expected a public address, or one in allowed_internal_addresses of config/acme${hasRanges ? ', within its IP ranges for challenges' : ''}`;
  if (isAddress) throw new AcmeProblem('connection', `${host} is a private address: ${expected}`, { isFinal: true });
  const cause = new Error(found.length === 0 ? 'the name has no address' : `the name resolves to ${found.join(', ')}`);
  throw new AcmeProblem('dns', `no address was found for ${host}: ${expected}`, { cause });
}

/** Not by the system's own way, which takes a thread for as long as a stranger's name server is silent. */
async function addressesOf(host: string, config: OutsideRules, signal: AbortSignal): Promise<readonly string[]> {
  signal.throwIfAborted();
  const types = ['A', 'AAAA'] as const;
  const answers = await Promise.allSettled(types.map((type) => recordsOf(host, type, config.dns_resolver, signal)));
  const found = answers.flatMap((answer) => (answer.status === 'fulfilled' ? answer.value : []));
  return reachableFirst(found.map((address) => ({ address, family: isIP(address) }))).map(({ address }) => address);
}
