import { namespaceIdOf } from '@coffer/core-records';
import { isWithin } from '@coffer/core-router';
import type { TokenEntry } from '@coffer/core-api';
import { Secret } from '@coffer/kernel';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { NamespaceRef, Request } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import type { CoreServices } from '../node-status.ts';
import type { CallerRun, ServingRun } from '../run.ts';

/** About the token that asks: they mean nothing outside of its namespace. */
const OF_CALLER: ReadonlySet<string> = new Set([
  'auth/token/lookup-self',
  'auth/token/renew-self',
  'auth/token/revoke-self',
]);
const OF_TOKEN: ReadonlySet<string> = new Set([
  'auth/token/lookup',
  'auth/token/renew',
  'auth/token/revoke',
  'auth/token/revoke-orphan',
]);
const OF_ACCESSOR: ReadonlySet<string> = new Set([
  'auth/token/lookup-accessor',
  'auth/token/renew-accessor',
  'auth/token/revoke-accessor',
]);
const OF_LEASE = /^sys\/(?:leases\/(?:lookup|renew|revoke)|renew|revoke)(?:$|\/(.+)$)/;

/** The token or lease that a request is about, if it names one. */
function namedId({ path, data }: Request): string | undefined {
  if (OF_ACCESSOR.has(path)) return text(data['accessor']);
  if (path.startsWith('auth/token/')) return OF_TOKEN.has(path) ? text(data['token']) : undefined;
  if (!path.startsWith('sys/')) return undefined;
  const [isOfLease, inPath] = OF_LEASE.exec(path) ?? [];
  return isOfLease === undefined ? undefined : (text(data['lease_id']) ?? inPath);
}

const text = (value: unknown): string | undefined => (typeof value === 'string' && value !== '' ? value : undefined);

/**
 * As in Vault, a token or lease may be named in any namespace above its own: its id tells where it is, and there the
 * request is judged and served.
 */
export async function homeOfNamed(request: Request, { namespaces, tokens }: CoreServices): Promise<NamespaceRef> {
  const { namespace } = request;
  const named = namedId(request) ?? '';
  // A batch token has its namespace in its ciphertext.
  const batch = named.startsWith('hvb.') ? await tokens.lookup(new Secret(named)) : undefined;
  const id = batch?.namespace.id ?? namespaceIdOf(named);
  if (id === ROOT_NAMESPACE.id || id === namespace.id) return namespace;
  const home = await namespaces.byId(id);
  return home && isWithin(home, namespace) ? home : namespace;
}

/** Serves a request about the caller's own token in the namespace of the token. */
export async function goHome(run: CallerRun, { namespace }: TokenEntry): Promise<void> {
  const { request, services } = run;
  if (namespace.id === request.namespace.id || !OF_CALLER.has(request.path)) return;
  await services.mounts.awaken(namespace);
  const route = services.router.route(namespace, request.path);
  if (!route) return;
  run.request = { ...request, namespace };
  run.route = route;
}

/** What a mount of another namespace keeps for the caller's token is noted with the token: it goes when that does. */
export function noteKept({ request, route, token, services }: ServingRun, transaction: Transaction): void {
  if (!route.mount.builtIn?.ownedByTokens || !token || !transaction.dirty) return;
  if (token.namespace.id !== request.namespace.id) services.tokens.keptIn(transaction, token, request.namespace);
}
