import { unescape } from 'node:querystring';
import type { LiveMount } from '@coffer/core-api';
import { coreContext, permits } from '@coffer/core-authorizer';
import { mountRecordKey } from '@coffer/core-mounts';
import { isRecordOf, namespaceIdOfKey } from '@coffer/core-records';
import { isCorrupt } from '@coffer/kernel';
import { mountOfKey } from '@coffer/rollback';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { NamespaceRef, RequestContext } from '@coffer/sdk';
import type { NodeServices } from '../services.ts';

const VERSION_RECORD = /^versions\/(.+)\/(\d+)$/s;

interface StoredObject {
  readonly name: string;
  readonly namespace: NamespaceRef;
  /** The API path that reads it, where that is known. */
  readonly path?: string;
}

/** The mounts of an idle namespace are not loaded. */
async function mountOf(uuid: string, { mounts, namespaces, barrier }: NodeServices): Promise<LiveMount | undefined> {
  const live = mounts.live(uuid);
  if (live) return live;
  for await (const namespace of namespaces.below(ROOT_NAMESPACE)) {
    if (!(await barrier.get(mountRecordKey({ namespace, uuid })))) continue;
    await mounts.awaken(namespace);
    return mounts.live(uuid);
  }
  return undefined;
}

async function objectOf(key: string, services: NodeServices): Promise<StoredObject | undefined> {
  const { uuid, within = '' } = mountOfKey(key) ?? {};
  const mount = uuid && (await mountOf(uuid, services));
  if (mount) {
    const { namespace } = mount.entry;
    const tree = mount.type.secrets;
    const [, versioned, version] = VERSION_RECORD.exec(within) ?? [];
    const secret = tree && within.startsWith(tree.prefix) ? within.slice(tree.prefix.length) : versioned;
    if (!tree || !secret) return { namespace, name: `record ${mount.prefix}${within}` };
    const name = `secret ${mount.prefix}${secret}${version ? `, version ${version}` : ''}`;
    return { namespace, name, path: mount.prefix + tree.readPaths(secret)[0] };
  }
  const namespace = isRecordOf(key, 'sys/policy/') ? await services.namespaces.byId(namespaceIdOfKey(key)) : undefined;
  const policy = unescape(key.slice(key.lastIndexOf('/') + 1));
  return namespace && { namespace, name: `policy ${policy}`, path: `sys/policies/acl/${policy}` };
}

/** Names storage records as the objects that users know. It leaves out those that the caller may not read. */
export async function nameRecords(
  keys: readonly string[],
  services: NodeServices,
  context: RequestContext,
): Promise<string[]> {
  const names: string[] = [];
  for (const key of keys) {
    const object = await objectOf(key, services).catch((error: unknown): undefined => {
      if (!isCorrupt(error)) throw error;
    });
    const { name, namespace, path }: StoredObject = object ?? { name: `record ${key}`, namespace: ROOT_NAMESPACE };
    const target = path ? { namespace, path } : { namespace: ROOT_NAMESPACE, path: `sys/raw/${key}`, sudo: true };
    if (permits(coreContext(context), { ...target, operation: 'read' }))
      names.push(namespace.path ? `${name} in namespace ${namespace.path}` : name);
  }
  return names;
}
