/* The objects besides KV secrets and static credentials in which a client may have put a value. */
import type { AuditLogs, KnownParts, LiveMount, PartContext, Router, StoredPolicy, TokenStore } from '@coffer/core-api';
import { POLICY_HISTORY, ReadOnlyMountView, placeOf } from '@coffer/core-records';
import { ROTATIONS_PATH } from '@coffer/feature-kv-rotation';
import { jsonObjectIn } from '@coffer/kernel';
import { ROOT_NAMESPACE, recordKeys } from '@coffer/sdk';
import type { NamespaceRef, Operation, ReadableView } from '@coffer/sdk';

export interface HolderDeps extends Pick<PartContext, 'barrier'>, Pick<KnownParts, 'router'> {
  readonly audit: AuditLogs;
  readonly tokens: { readonly revocable: Pick<TokenStore, 'all' | 'bySaltedId'> };
}

export interface Holder {
  /**
   * - `setting`: Coffer uses it.
   * - `pending-write`: it awaits approval.
   * - `note`: people read it, such as a description or a policy.
   * - `revision`: an earlier text of a policy.
   * - `wrapped-response`: it is yet to be unwrapped, or its read awaits approval. Its path is the one that returned it.
   * - `token-storage`: its path is that of the mount, since only its token may know its name.
   * - `token`, `secret-id`: the metadata of one.
   */
  readonly kind:
    'setting' | 'pending-write' | 'note' | 'revision' | 'wrapped-response' | 'token-storage' | 'token' | 'secret-id';
  readonly namespace: NamespaceRef;
  /** In the API, within the namespace. */
  readonly path: string;
  /** The salted ID of the token with which it ends, or the accessor of a secret ID. */
  readonly id?: string | undefined;
  /** What is stored of it. */
  readonly record: unknown;
  /** Its record also has the role's own credentials, present and former, which `RoleKind.credentials` accounts for. */
  readonly isStaticRole?: boolean;
}

/** An object's API path within its namespace, and what is stored of it. */
type Setting = readonly [path: string, record: unknown];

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
interface WrappedRecord {
  readonly creationPath: string;
  readonly response: unknown;
  readonly held?: { readonly path: string; readonly operation: Operation; readonly data: unknown };
}
interface SecretIdRecord {
  readonly accessor: string;
  readonly metadata: unknown;
}
interface IdentityRecord {
  readonly name: string;
  readonly metadata: unknown;
  readonly aliases?: readonly { readonly customMetadata: unknown }[];
}

/** Engines store their own credentials below this prefix, under the path by which they are set. */
const CONFIGURATION = 'config';
/** Further prefixes below which engines store credentials, each with the API folders that it may have. */
const CREDENTIAL_FOLDERS: Readonly<Record<string, readonly string[]>> = {
  'account/': ['accounts/'],
  'issuer/': ['issuer/'],
  'key/': ['key/', 'keys/'],
  'provider/': ['dns-providers/'],
};
/** The same for the roles of auth methods. Some call them certificates, users or groups. */
const LOGIN_FOLDERS: Readonly<Record<string, readonly string[]>> = {
  'role/': ['role/', 'roles/'],
  'cert/': ['certs/'],
  'user/': ['users/'],
  'group/': ['groups/'],
};
/** Objects with one record each, whose key and API path end alike. The storage prefix is within the namespace. */
const collectionsOf = ({ id }: NamespaceRef): readonly (readonly [storage: string, api: string])[] => [
  ['sys/sync/destination/', 'sys/sync/destinations/'],
  ['sys/sync/github-app/', 'sys/sync/github-apps/'],
  ['sys/managed-keys/key/', 'sys/managed-keys/'],
  [`sys/identity/oidc/client/${id}/`, 'identity/oidc/client/'],
  ['core/plugins/catalog/', 'sys/plugins/catalog/'],
];
/** A held request of another kind stores none of its data. */
const WRITES: ReadonlySet<Operation> = new Set(['create', 'update', 'patch']);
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

async function* systemSettings(deps: HolderDeps, namespace: NamespaceRef): AsyncGenerator<Setting> {
  const { audit, barrier, router } = deps;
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
  for (const device of audit.list()) yield [`sys/audit/${device.path.slice(0, -1)}`, device.options];
  for await (const [name, record] of recordsAt(system.context.view, SNAPSHOT_SCHEDULES))
    yield [`sys/storage/${SNAPSHOT_SCHEDULES}${name}`, record];
}

/** Yields the system settings, pending writes and wrapped responses of one namespace, and not of those below it. */
export async function* systemHolders(deps: HolderDeps, namespace: NamespaceRef): AsyncGenerator<Holder> {
  for await (const [path, record] of systemSettings(deps, namespace))
    yield { kind: 'setting', namespace, path, record };

  const view = new ReadOnlyMountView(deps.barrier, placeOf(namespace.id));
  for await (const [id, { held, creationPath, response }] of recordsAt<WrappedRecord>(view, 'sys/wrapping/response/')) {
    if (!held) yield { kind: 'wrapped-response', namespace, path: creationPath, id, record: response };
    // A search that awaits approval would store nothing.
    if (held && !held.path.startsWith('sys/incidents/')) {
      const kind = WRITES.has(held.operation) ? 'pending-write' : 'wrapped-response';
      yield { kind, namespace, path: held.path, id, record: held.data };
    }
  }
}

/** Yields what tokens keep in a mount that has a space for each of them. */
export async function* cubbyholesIn({ context, entry, prefix }: LiveMount): AsyncGenerator<Holder> {
  for await (const [key, record] of recordsAt(context.view, '')) {
    const [id] = key.split('/');
    yield { kind: 'token-storage', namespace: entry.namespace, path: prefix, id, record };
  }
}

/** Yields the metadata of one namespace's service tokens. Those without any give the walk a chance to stop. */
export async function* tokensIn({ tokens }: HolderDeps, namespace: NamespaceRef): AsyncGenerator<Holder> {
  for await (const { saltedId, metadata } of tokens.revocable.all(namespace))
    yield { kind: 'token', namespace, path: 'auth/token/', id: saltedId, record: metadata };
}

/** Yields the metadata of an auth method's secret IDs, if it has such. */
export async function* secretIdsIn(router: Router, { context, entry, prefix }: LiveMount): AsyncGenerator<Holder> {
  const { namespace } = entry;
  const pathFor = (role: string): string => `${prefix}role/${role}/secret-id-accessor/destroy`;
  const pattern = router.route(namespace, pathFor('name'))?.path?.pattern;
  if (entry.table !== 'auth' || !pattern?.endsWith('/secret-id-accessor/destroy')) return;
  for await (const [role, { secretIdSalt }] of recordsAt<{ readonly secretIdSalt: string }>(context.view, 'role/'))
    for await (const [, secretId] of recordsAt<SecretIdRecord>(context.view, `secret-id/${secretIdSalt}/`))
      yield { kind: 'secret-id', namespace, path: pathFor(role), id: secretId.accessor, record: secretId.metadata };
}

/** Yields the earlier texts of one namespace's policies. The lists of revisions beside them have no text. */
export async function* revisionsIn({ barrier }: HolderDeps, namespace: NamespaceRef): AsyncGenerator<Holder> {
  const view = new ReadOnlyMountView(barrier, placeOf(namespace.id));
  for await (const [, { name = '', text }] of recordsAt<Partial<StoredPolicy>>(view, POLICY_HISTORY))
    if (text !== undefined)
      yield { kind: 'revision', namespace, path: `sys/policies/history/acl/${name}`, record: text };
}

/** Yields the descriptions of one namespace's mounts, its policies, and the metadata of its entities and groups. */
export async function* notesIn(deps: HolderDeps, namespace: NamespaceRef): AsyncGenerator<Holder> {
  for (const { entry } of deps.router.all(namespace)) {
    const path = `sys/${entry.table === 'auth' ? 'auth' : 'mounts'}/${entry.path}tune`;
    yield { kind: 'note', namespace, path, record: [entry.description, entry.options] };
  }

  const view = new ReadOnlyMountView(deps.barrier, placeOf(namespace.id));
  for await (const [name, { text }] of recordsAt<Pick<StoredPolicy, 'text'>>(view, `sys/policy/${namespace.id}/`))
    yield { kind: 'note', namespace, path: `sys/policies/acl/${name}`, record: text };

  for (const type of ['entity', 'group'])
    for await (const [, { name, metadata, aliases = [] }] of recordsAt<IdentityRecord>(view, `sys/identity/${type}/`)) {
      const record = [metadata, ...aliases.map(({ customMetadata }) => customMetadata)];
      yield { kind: 'note', namespace, path: `identity/${type}/name/${name}`, record };
    }
}

/** The storage prefixes of a mount's configuration, keys and roles, each with its API folder. */
function foldersOf(router: Router, { entry, prefix, type }: LiveMount): ReadonlyMap<string, string> {
  const folders = new Map([[CONFIGURATION, CONFIGURATION]]);
  const isServed = (folder: string): boolean =>
    router.route(entry.namespace, `${prefix}${folder}name`)?.path !== undefined;
  const known = { ...CREDENTIAL_FOLDERS, ...(entry.table === 'auth' && LOGIN_FOLDERS) };
  for (const [storage, candidates] of Object.entries(known)) {
    const folder = candidates.find(isServed);
    if (folder !== undefined) folders.set(storage, folder);
  }
  for (const { records, folder } of type.roles ?? []) folders.set(records.prefix, folder);
  return folders;
}

/** Yields a mount's configuration, keys and roles. The audit log would miss a value within a longer text. */
export async function* mountHolders(router: Router, mount: LiveMount): AsyncGenerator<Holder> {
  const { view } = mount.context;
  const { namespace } = mount.entry;
  for (const [storage, folder] of foldersOf(router, mount))
    for await (const name of recordKeys(view, storage)) {
      const text = new TextDecoder().decode(await view.get(storage + name));
      const path = mount.prefix + folder + name;
      const isStaticRole = folder.startsWith('static-role');
      yield { kind: 'setting', namespace, path, record: jsonObjectIn(text) ?? text, isStaticRole };
    }
}
