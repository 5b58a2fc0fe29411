import { isUrl } from '@coffer/kernel';
import { badRequest } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';
import type { ParsedReader } from '../reader.ts';
import { oidcConfig } from './records.ts';

/**
 * Of operations that name the issuer or look for it: each node has an address of its own, so the active one answers
 * them all.
 */
export const ONE_ISSUER = { runs: 'active' } as const;

/** The one record of `oidc/config`. */
export const CONFIG = 'config';

/**
 * The address of a server and no more.
 *
 * @throws RequestError `bad-request`
 */
export function checkIssuer(issuer: string): void {
  if (issuer === '' || (/^https?:\/\/[^/?#@\s]+$/i.test(issuer) && isUrl(issuer))) return;
  throw badRequest(
    'invalid issuer, which must include only a scheme, host, and optional port (e.g. https://example.com:8200)',
  );
}

/** The warning for an issuer address that is set explicitly. */
export const issuerWarnings = (issuer: string): readonly string[] =>
  issuer === '' ? [] : ['Tokens must be validated against this issuer address: clients must fetch the keys from it.'];

/** What tokens name as `iss`: the address that is set, or that of the node, with the path of what says its keys. */
export async function issuerOf(reader: ParsedReader, namespace: NamespaceRef, apiAddress: string): Promise<string> {
  const config = await oidcConfig.get(reader, namespace.id, CONFIG);
  return `${config?.issuer ? config.issuer : apiAddress}/v1/${namespace.path}identity/oidc`;
}
