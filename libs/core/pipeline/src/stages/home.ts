import { namespaceIdOf } from '@coffer/core-records';
import { isWithin } from '@coffer/core-router';
import type { TokenEntry } from '@coffer/core-api';
import { Secret } from '@coffer/kernel';
import { ROOT_NAMESPACE, withoutFinalNewline } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import type { CoreServices } from '../node-status.ts';
import type { CallerRun, LocatedRun, ServingRun } from '../run.ts';

const ID_FIELDS = { token: 'token', accessor: 'accessor', lease: 'lease_id' } as const;

/** The token or lease that a request is about, if it names one. */
export function namedId({ path, route, request }: LocatedRun): string | undefined {
  if (!path?.namespaceOf || path.namespaceOf === 'caller' || !route) return undefined;
  return text(request.data[ID_FIELDS[path.namespaceOf]]) ?? Object.values(route.captures)[0];
}

const text = (value: unknown): string | undefined =>
  typeof value === 'string' && value !== '' ? withoutFinalNewline(value) : undefined;

/**
 * As in Vault, a token or lease may be named in any namespace above its own: its id tells where it is, and there the
 * request is judged and served.
 */
export async function homeOfNamed(
  named: string,
  namespace: NamespaceRef,
  { namespaces, tokens }: CoreServices,
): Promise<NamespaceRef> {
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
  if (namespace.id === request.namespace.id || run.path?.namespaceOf !== 'caller') return;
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
