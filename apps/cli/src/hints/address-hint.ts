import type { FlagValues } from '../flags.ts';
import type { Environment } from '../http-flags.ts';

/** The flag or variable that names the server, in the order of `givenAddress`. */
export const addressSetting = (flags: FlagValues, env: Environment): string | undefined =>
  ['-agent-address', 'COFFER_AGENT_ADDR', 'VAULT_AGENT_ADDR', '-address', 'COFFER_ADDR', 'VAULT_ADDR'].find((name) =>
    name.startsWith('-') ? flags.text(name.slice(1)) : env[name],
  );

export type AddressProblem = 'no-server' | 'no-tls' | 'https-required';

/** @param setting is undefined for the default address */
export function addressHint(problem: AddressProblem, address: string, setting: string | undefined): string {
  const unset = setting === undefined ? `VAULT_ADDR is not set, and defaults to ${address}. ` : '';
  const set = (scheme: string): string => `set ${setting ?? 'VAULT_ADDR'} to ${address.replace(/^\w+/, scheme)}`;
  if (problem === 'no-tls')
    return `${unset}The server does not use TLS.\nIf you expect that, as of a dev server, ${set('http')}`;
  if (problem === 'https-required') return `The server uses TLS: ${set('https')}`;
  return `${unset}No server was found there. Start it, or set ${setting ?? 'VAULT_ADDR'} to its address.`;
}
