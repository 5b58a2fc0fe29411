import type { Consequence, Dependent, DependentsSearch, MountEntry, Mounts } from '@coffer/core-api';
import { permits } from '@coffer/core-authorizer';
import { rolesWithAccounts } from '@coffer/core-engine-host';
import { prefixOf } from '@coffer/core-router';
import { deletesAccounts } from './delete-accounts.ts';

const ROLES: Consequence = { type: 'role', effect: 'broken', text: 'breaks roles' };
const ISSUERS: Consequence = {
  type: 'issuer',
  effect: 'broken',
  text: 'stops issuers from issuing',
  remedy: 'Clients that check CRLs or OCSP reject all certificates that these have signed.',
};
const MOUNTS: Consequence = { type: 'mount', effect: 'deleted', text: 'deletes mounts with all their data' };
const ACCOUNTS: Consequence = { type: 'role', effect: 'deleted', text: 'deletes the cloud accounts and keys of roles' };
const RETAINED: Consequence = {
  type: 'role',
  effect: 'left',
  text: 'leaves the cloud accounts of roles, with their permissions and keys',
  remedy: 'Unless the source of the import still uses them, delete them in the cloud.',
};

/** Those of other namespaces are named from the target's namespace, or else from the root, with a leading slash. */
function* issuerDependents(mounts: Mounts, { target, caller }: Omit<DependentsSearch, 'reader'>): Iterable<Dependent> {
  if (target.kind !== 'objects') return;
  for (const issuer of target.issuers ?? []) {
    const live = mounts.live(issuer.mountUuid);
    if (!live) continue;
    const { namespace } = live.entry;
    const isBelow = namespace.path.startsWith(target.namespace.path);
    const place = isBelow ? namespace.path.slice(target.namespace.path.length) : `/${namespace.path}`;
    const dependentAt = (consequence: Consequence, below: string): Dependent => {
      const path = live.prefix + below;
      const isVisible = permits(caller, { namespace, path, operation: 'read' });
      return { consequence, name: place + path, namespace, isVisible };
    };
    yield dependentAt(ISSUERS, issuer.path);
    for (const role of issuer.roles) yield dependentAt(ROLES, role);
  }
}

/** The roles and issuers that an engine has named, and the mounts of a namespace. */
export async function* mountDependents(mounts: Mounts, { target, caller }: DependentsSearch): AsyncIterable<Dependent> {
  const { namespace } = target;
  // A role's name may be listed, but only reading it shows what it uses.
  const reads = (path: string): boolean => permits(caller, { namespace, path, operation: 'read' });
  async function* retained({ uuid }: MountEntry): AsyncIterable<Dependent> {
    const live = mounts.live(uuid);
    if (!live) return;
    const consequence = deletesAccounts(live) ? ACCOUNTS : RETAINED;
    for (const role of await rolesWithAccounts(live))
      yield { consequence, name: live.prefix + role, isVisible: reads(live.prefix + role) };
  }
  if (target.kind === 'mount' && !target.movesTo) yield* retained(target.entry);
  if (target.kind === 'objects')
    for (const role of target.roles ?? []) {
      const name = target.mount.prefix + role;
      yield { consequence: ROLES, name, isVisible: reads(name) };
    }
  yield* issuerDependents(mounts, { target, caller });
  if (target.kind === 'namespace')
    for await (const { entry } of mounts.stored(namespace)) {
      const isVisible = reads(entry.table === 'auth' ? 'sys/auth' : 'sys/mounts');
      if (!mounts.traitsOf(entry).isBuiltIn) yield { consequence: MOUNTS, name: prefixOf(entry), isVisible };
      yield* retained(entry);
    }
}
