import { messageOf, systemClock } from '@coffer/kernel';
import type { JsonObject } from '@coffer/sdk';
import { findChangedObjects } from './changes/changed-objects.ts';
import type { ChangedObject } from './changes/changed-objects.ts';
import { ClusterReader } from './cluster-reader.ts';
import type { ReadCluster, UnknownPath } from './cluster-reader.ts';
import type { DependentObject } from './dependent-object.ts';
import { dependentPolicies } from './dependent-policies.ts';
import type { ReachableMounts } from './dependent-policies.ts';
import { ROLE_CHECKS, checkPkiIssuer } from './dependent-roles.ts';
import { PolicyIndex } from './policy-index.ts';
import { affectedPolicies } from './security-fixes.ts';
import type { AffectedPolicy } from './security-fixes.ts';
import { pathsOf, readNamespaces } from './stored-namespaces.ts';
import type { StoredNamespace } from './stored-namespaces.ts';

export type { ChangedObject, ReadCluster, UnknownPath };

/** The stored objects whose meaning changes when this release takes them over. */
export interface ChangeReport {
  readonly changed_objects: readonly ChangedObject[];
  readonly unknown: readonly UnknownPath[];
}

/** The result of `operator upgrade check`. */
export interface UpgradeReport extends ChangeReport {
  /** `enabled` is null if the server does not say. */
  readonly compatibility: { readonly enabled: boolean | null; readonly reason: string };
  readonly complete: boolean;
  /** The objects whose meaning depends on the `compatibility` setting. */
  readonly objects: readonly (DependentObject & { readonly namespace: string })[];
  /** These do not depend on the setting. */
  readonly security_fixes: readonly AffectedPolicy[];
}

/** Returns the mounts that the policies of `home` can reach: its own, and those of the namespaces below it. */
function reachableMounts(home: StoredNamespace, namespaces: readonly StoredNamespace[]): readonly ReachableMounts[] {
  const reachable = namespaces.filter(({ path }) => path.startsWith(home.path));
  return reachable.map(({ path, authMethods, engines }) => ({
    namespace: path.slice(home.path.length),
    auth: authMethods.map((method) => method.path.slice(`${path}auth/`.length)),
    pki: pathsOf(engines, 'pki').map((mount) => mount.slice(path.length)),
  }));
}

async function* dependentRolesAndIssuers(
  reader: ClusterReader,
  namespace: StoredNamespace,
): AsyncIterable<DependentObject> {
  async function* checkEach(
    list: string,
    folder: string,
    check: typeof checkPkiIssuer,
  ): AsyncIterable<DependentObject> {
    for (const name of await reader.list(list)) {
      const path = folder + name;
      const stored = await reader.read(path);
      try {
        const found = stored && check(path.slice(namespace.path.length), stored);
        if (found) yield found;
      } catch (error) {
        reader.markUnknown(path, messageOf(error));
      }
    }
  }
  for (const { path, type } of namespace.engines) {
    const checkRole = ROLE_CHECKS.get(type);
    if (checkRole) yield* checkEach(`${path}roles/`, `${path}roles/`, checkRole);
    if (type === 'pki') yield* checkEach(`${path}issuers/`, `${path}issuer/`, checkPkiIssuer);
  }
}

async function dependentObjects(
  reader: ClusterReader,
  namespaces: readonly StoredNamespace[],
): Promise<UpgradeReport['objects']> {
  const objects: UpgradeReport['objects'][number][] = [];
  for (const namespace of namespaces) {
    const policies = dependentPolicies(
      namespace.policies,
      reachableMounts(namespace, namespaces),
      namespace.path === '',
    );
    const others = await Array.fromAsync(dependentRolesAndIssuers(reader, namespace));
    for (const object of [...policies, ...others]) objects.push({ namespace: namespace.path, ...object });
  }
  return objects;
}

function compatibilityOf(state: JsonObject | undefined, isComplete: boolean): UpgradeReport['compatibility'] {
  if (state) return { enabled: state.enabled === true, reason: String(state.reason) };
  return { enabled: null, reason: isComplete ? 'this server is older than the setting' : 'it could not be read' };
}

/**
 * Finds the objects of a running Coffer whose meaning an upgrade changes. It works with every release from 0.3 on.
 *
 * @param namespace the one that `send` addresses; '' for the root
 * @throws what `send` throws
 */
export async function checkUpgrade(send: ReadCluster, namespace: string): Promise<UpgradeReport> {
  const reader = new ClusterReader(send, namespace);
  const state = await reader.readOptional(`${reader.top}sys/compatibility`);
  const namespaces = await readNamespaces(reader);
  const nowMs = systemClock.nowMs();
  const policies = new PolicyIndex(namespaces, nowMs);
  const objects = await dependentObjects(reader, namespaces);
  const changed = await findChangedObjects({ server: 'Coffer', reader, namespaces, policies, nowMs });
  const complete = reader.unknown.length === 0;
  return {
    compatibility: compatibilityOf(state, complete),
    complete,
    changed_objects: changed,
    objects,
    security_fixes: affectedPolicies(policies),
    unknown: reader.unknown,
  };
}

/**
 * Finds the objects of a running Vault or OpenBao whose meaning an import changes.
 *
 * @param send addresses the root namespace
 * @throws what `send` throws
 */
export async function checkImportSource(send: ReadCluster): Promise<ChangeReport> {
  const reader = new ClusterReader(send, '');
  const namespaces = await readNamespaces(reader);
  const nowMs = systemClock.nowMs();
  const policies = new PolicyIndex(namespaces, nowMs);
  const changed = await findChangedObjects({ server: 'Vault', reader, namespaces, policies, nowMs });
  return { changed_objects: changed, unknown: reader.unknown };
}
