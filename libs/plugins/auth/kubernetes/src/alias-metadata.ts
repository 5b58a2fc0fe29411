import { badRequest } from '@coffer/sdk';
import { asked } from './admission.ts';
import type { Door } from './admission.ts';
import type { Kubernetes } from './kubernetes.ts';
import type { ServiceAccount } from './service-account.ts';

const PREFIX = 'vault.hashicorp.com/alias-metadata-';

/**
 * What the annotations of a service account say of its alias.
 *
 * @param reserved names that the method itself gives: policies grant by them
 * @throws RequestError where an annotation has such a name, and where the annotations cannot be read
 */
export async function aliasMetadata(
  engine: Kubernetes,
  account: ServiceAccount,
  reserved: readonly string[],
  token: string,
  { api }: Door,
  signal: AbortSignal,
): Promise<Record<string, string>> {
  const found = await asked(engine, () => api.serviceAccount(account, token, signal));
  if (typeof found === 'string')
    throw badRequest(
      `failed to read the annotations of service account ${account.namespace}/${account.name}: the token reviewer needs \`get\` on serviceaccounts for use_annotations_as_alias_metadata`,
    );
  const own = Object.entries(found.annotations).filter(([key]) => key.startsWith(PREFIX));
  const pairs = own.map(([key, value]) => [key.slice(PREFIX.length), String(value)] as const);
  const taken = pairs.filter(([name]) => reserved.includes(name));
  if (taken.length > 0)
    throw badRequest(
      `entity alias metadata keys for only internal use found from the client token's associated service account annotations: keys=${JSON.stringify(taken.map(([name]) => name))}`,
    );
  return Object.fromEntries(pairs);
}
