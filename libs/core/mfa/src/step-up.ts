import type { Namespaces, RequiredMfa } from '@coffer/core-api';
import { RequestError } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import { failureDetail } from './failure.ts';
import type { MfaFailure } from './failure.ts';
import { configInForce } from './in-force.ts';
import { allMethods, isTotp, typeOf } from './records.ts';
import type { Method, MfaConfig } from './records.ts';

/** What `X-Vault-MFA` can carry as a name. */
export const HEADER_NAME = /^[\w./@-]+$/;

/** What a client sends for a method, and the method's type. */
function describe(method: Method): { readonly name: string; readonly type: string } {
  const { id, name, namespacePath = '' } = method;
  const isUsable = name !== '' && HEADER_NAME.test(namespacePath + name);
  return { name: isUsable ? namespacePath + name : id, type: typeOf(method) };
}

/** A method in an error. */
export function labelOf(method: Method): string {
  const { name, type } = describe(method);
  return `"${name}" (${type})`;
}

export const mfaRequired = (methods: readonly Method[]): RequestError =>
  new RequestError(
    'permission-denied',
    `permission denied: MFA required: X-Vault-MFA must name ${methods.map(labelOf).join(', ')}`,
    { detail: { type: 'mfa-required', methods: methods.map(describe) } },
  );

export const mfaFailed = (failure: MfaFailure): RequestError =>
  new RequestError('permission-denied', `permission denied: MFA failed: ${failure.reason}`, {
    detail: failureDetail(failure),
  });

/** By ID, or else by name. Of several methods with one name, that of the nearest namespace counts. */
export function nearestMethod(inForce: MfaConfig, wanted: string): Method | undefined {
  const isWanted = ({ name, namespacePath = '' }: Method): boolean =>
    name !== '' && [name, namespacePath + name].includes(wanted);
  const depthOf = ({ namespacePath = '' }: Method): number => namespacePath.length;
  const methods = allMethods(inForce);
  return methods.find(({ id }) => id === wanted) ?? methods.filter(isWanted).sort((a, b) => depthOf(b) - depthOf(a))[0];
}

/**
 * A namespace chooses the names of its entities, so with an ancestor's provider it can send pushes to any user there,
 * and block their MFA. Such a method is therefore shared only by an enforcement that applies in child namespaces.
 */
function isAvailableIn(home: NamespaceRef, method: Method, { rules }: MfaConfig): boolean {
  const { id, namespacePath = '' } = method;
  if (isTotp(method) || namespacePath.startsWith(home.path)) return true;
  return rules.some(({ methodIds, mountTypes }) => methodIds.includes(id) && mountTypes.length > 0);
}

/**
 * The methods that policies name, each once.
 *
 * @param home the token's namespace
 * @returns the reason instead, if one does not exist, or is not available there
 */
export async function requiredMethods(
  tx: Transaction,
  namespaces: Namespaces,
  required: readonly RequiredMfa[],
  home: NamespaceRef,
): Promise<readonly Method[] | string> {
  const methods = new Map<string, Method>();
  for (const { namespace, name: wanted } of required) {
    const config = await configInForce(tx, namespaces, namespace);
    const method = nearestMethod(config, wanted);
    if (!method) return `mfa_methods: the method "${wanted}" does not exist`;
    if (!isAvailableIn(home, method, config))
      return `mfa_methods: "${wanted}" is a push method of an ancestor; create one in this namespace`;
    methods.set(method.id, method);
  }
  return [...methods.values()];
}
