/* A search for a value finds objects that the responder has no right to. Those are counted, and not named. */
import type { LiveMount } from '@coffer/core-api';
import { forbids, isVisible, mayRequest, permits } from '@coffer/core-authorizer';
import type { Requester } from '@coffer/core-authorizer';
import type { NamespaceRef, SecretVersion, WholeSecret } from '@coffer/sdk';
import { rotatePathOf } from '../exposed-targets.ts';
import type { StoredSecret } from '../exposure-marks.ts';
import type { Holder } from './holders.ts';
import type { Sight } from './value-matcher.ts';

/** @param path below the mount */
const read = ({ entry, prefix }: LiveMount, path: string) =>
  ({ namespace: entry.namespace, path: prefix + path, operation: 'read' }) as const;

/** Whether the caller may read the data of a secret, and so know its keys. */
export const readsSecret = (caller: Requester, { mount, tree, name }: StoredSecret): boolean =>
  mayRequest(caller, read(mount, tree.readPaths(name)[0]));

/** Whether the caller would get what is at a path below a mount without an approval or further MFA. */
export const readsAtOnce = (caller: Requester, mount: LiveMount, path: string): boolean =>
  permits(caller, read(mount, path));

/** The same for all versions of a secret. A deleted one takes the right to undelete it. */
export function readsVersionsAtOnce(
  caller: Requester,
  secret: StoredSecret,
  whole: WholeSecret,
  nowMs: number,
): boolean {
  const { mount, tree, name } = secret;
  const requests = tree.reads(name, whole, nowMs);
  return requests.every(({ path, operation, data }) => permits(caller, { ...read(mount, path), operation, data }));
}

/** A root token has every right, so nothing is kept from it. */
export const isRoot = (policies: readonly string[] = []): boolean => policies.includes('root');

/** Only a note or a revision is known to be returned whole by a read of its path. */
export function sightOfHolder(caller: Requester, { kind, namespace, path }: Holder): Sight {
  if (isRoot(caller.principal?.token.policies)) return 'reads';
  const access = { namespace, path, operation: 'read' } as const;
  if ((kind === 'note' || kind === 'revision') && permits(caller, access)) return 'reads';
  return permits(caller, { ...access, sudo: true }) ? 'administers' : 'none';
}

/** Whether the caller may have put the values into a secret itself. */
export function writesSecret(caller: Requester, { mount, tree, name }: StoredSecret): boolean {
  const access = { ...read(mount, tree.readPaths(name)[0]), anyInput: true };
  return (['create', 'update', 'patch'] as const).some((operation) => mayRequest(caller, { ...access, operation }));
}

/** Whether the caller's entity wrote a version. It may have another token, which has that right. */
export function wroteVersion({ principal }: Requester, { createdBy }: Pick<SecretVersion, 'createdBy'>): boolean {
  const entityId = principal?.token.entityId ?? '';
  return entityId !== '' && createdBy?.client_id === entityId;
}

/** Whether the caller may list or read a secret, and no rule denies its data. */
export function seesSecret(caller: Requester, { mount, tree, name }: StoredSecret): boolean {
  const paths = tree.readPaths(name);
  if (forbids(caller, read(mount, paths[0]))) return false;
  const folder = name.slice(0, name.lastIndexOf('/') + 1);
  const list = { ...read(mount, tree.listPath(folder)), operation: 'list' } as const;
  return mayRequest(caller, list) || paths.some((path) => mayRequest(caller, read(mount, path)));
}

/** Whether the caller may read or rotate a static role. @param path of its credentials, below the mount */
export function seesRole(caller: Requester, mount: LiveMount, name: string, path: string): boolean {
  if (forbids(caller, read(mount, path))) return false;
  const rotation = { ...read(mount, rotatePathOf(name)), operation: 'update' } as const;
  const definition = read(mount, path.replace(/^static-cred/, 'static-role'));
  return [read(mount, path), rotation, definition].some((access) => mayRequest(caller, access));
}

/** Whether a rule grants the caller anything at a path, and none denies it. */
export const seesPath = (caller: Requester, namespace: NamespaceRef, path: string): boolean =>
  isVisible(caller.principal, namespace, path) && !forbids(caller, { namespace, path, operation: 'read' });

/** Whether the caller may revoke or obtain such a lease, and no rule denies the path that issued it. */
export function seesLease(caller: Requester, namespace: NamespaceRef, id: string): boolean {
  const path = id.slice(0, id.lastIndexOf('/'));
  if (forbids(caller, { namespace, path, operation: 'read' })) return false;
  const revocation = { namespace, path: 'sys/leases/revoke', operation: 'update', anyInput: true } as const;
  return mayRequest(caller, revocation) || isVisible(caller.principal, namespace, path);
}
