/* The settings below `sys/` and `identity/` that hold credentials, as the search for copies reads them. */
import type { KnownParts, PartContext } from '@coffer/core-api';
import { ROTATIONS_PATH } from '@coffer/core-api';
import { ReadOnlyMountView, placeOf } from '@coffer/core-records';
import { ROOT_NAMESPACE, recordKeys } from '@coffer/sdk';
import type { NamespaceRef, ReadableView } from '@coffer/sdk';

export type SystemSettingsDeps = Pick<PartContext, 'barrier'> & Pick<KnownParts, 'router'>;

/** An object's API path within its namespace, and what is stored of it. */
export type Setting = readonly [path: string, record: unknown];

interface MfaRecord {
  readonly providerMethods?: readonly { readonly id: string; readonly type: string }[];
}
interface ListenersRecord {
  readonly webhooks: readonly { readonly name: string; readonly namespace: Pick<NamespaceRef, 'id'> }[];
}
interface RotationRecord {
  readonly accessor: string;
  readonly name: string;
  readonly endpoint: unknown;
}

/** Objects with one record each, whose key and API path end alike. The storage prefix is within the namespace. */
const collectionsOf = ({ id }: NamespaceRef): readonly (readonly [storage: string, api: string])[] => [
  ['sys/sync/destination/', 'sys/sync/destinations/'],
  ['sys/sync/github-app/', 'sys/sync/github-apps/'],
  ['sys/managed-keys/key/', 'sys/managed-keys/'],
  [`sys/identity/oidc/client/${id}/`, 'identity/oidc/client/'],
  ['core/plugins/catalog/', 'sys/plugins/catalog/'],
];
/** In the view of the system mount. */
const SNAPSHOT_SCHEDULES = 'raft/snapshot-auto/config/';

async function* recordsAt<T>(view: ReadableView, prefix: string): AsyncGenerator<readonly [name: string, record: T]> {
  for await (const name of recordKeys(view, prefix)) {
    const record = await view.getJson<T>(prefix + name);
    if (record !== undefined) yield [name, record];
  }
}

/** The path of a managed key has its type, which its storage key lacks. */
const pathOf = (api: string, name: string, { type }: { readonly type?: string }): string =>
  api === 'sys/managed-keys/' ? `${api}${String(type)}/${name}` : api + name;

/** Yields the settings of one namespace, without those of the namespaces below it. */
export async function* systemSettings(deps: SystemSettingsDeps, namespace: NamespaceRef): AsyncGenerator<Setting> {
  const { barrier, router } = deps;
  const view = new ReadOnlyMountView(barrier, placeOf(namespace.id));
  for (const [storage, api] of collectionsOf(namespace))
    for await (const [name, record] of recordsAt<object>(view, storage)) yield [pathOf(api, name, record), record];

  for await (const [, rotation] of recordsAt<RotationRecord>(view, 'sys/secret-rotations/')) {
    const mountPath = router.byAccessor(rotation.accessor)?.prefix ?? '';
    yield [ROTATIONS_PATH + mountPath + rotation.name, rotation.endpoint];
  }

  const mfa = await view.getJson<MfaRecord>(`sys/mfa/config/${namespace.id}`);
  for (const method of mfa?.providerMethods ?? []) yield [`identity/mfa/method/${method.type}/${method.id}`, method];

  const listeners = await new ReadOnlyMountView(barrier, '').getJson<ListenersRecord>('core/events/listeners');
  for (const webhook of listeners?.webhooks ?? [])
    if (webhook.namespace.id === namespace.id) yield [`sys/events/webhooks/${webhook.name}`, webhook];

  const system = namespace.id === ROOT_NAMESPACE.id ? router.mount(ROOT_NAMESPACE, 'sys/') : undefined;
  if (!system) return;
  for await (const [name, record] of recordsAt(system.context.view, SNAPSHOT_SCHEDULES))
    yield [`sys/storage/${SNAPSHOT_SCHEDULES}${name}`, record];
}
