import { isNowhere } from '@coffer/core-router';
import type { Namespaces } from '@coffer/core-api';
import type { MaybePromise } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import { allMethods, readConfig, withMethods } from './records.ts';
import type { MfaConfig } from './records.ts';

/** The methods and rules that hold in a namespace: its own, and those of all namespaces above it. */
export function configInForce(
  tx: Pick<Transaction, 'getParsed'>,
  namespaces: Namespaces,
  namespace: NamespaceRef,
): MaybePromise<MfaConfig> {
  return namespace.path === '' ? readConfig(tx, namespace) : withThoseAbove(tx, namespaces, namespace);
}

async function withThoseAbove(
  tx: Pick<Transaction, 'getParsed'>,
  namespaces: Namespaces,
  namespace: NamespaceRef,
): Promise<MfaConfig> {
  const { path } = namespace;
  const above = await configInForce(tx, namespaces, await parentOf(namespaces, namespace));
  const own = await readConfig(tx, namespace);
  // Clients are told the rules by name: one that had the name of another would hide it.
  const taken = new Set(above.rules.map(({ name }) => name));
  const rules = own.rules.map((rule) => (taken.has(rule.name) ? { ...rule, name: path + rule.name } : rule));
  const methods = allMethods(own).map((method) => ({ ...method, namespacePath: path }));
  return { ...withMethods(own, [...allMethods(above), ...methods]), rules: [...above.rules, ...rules] };
}

/** @throws RequestError `no-route` where it is gone: its rules must not be passed over */
export async function parentOf(namespaces: Namespaces, { path }: NamespaceRef): Promise<NamespaceRef> {
  const { namespace } = await namespaces.resolve(path.slice(0, path.lastIndexOf('/', path.length - 2) + 1), '');
  if (isNowhere(namespace))
    throw new RequestError('no-route', 'namespace not found', { detail: { type: 'namespace-not-found' } });
  return namespace;
}
