import { MountView } from '@coffer/core-records';
import type { MountEntry } from '@coffer/core-api';
import { jsonObjectIn } from '@coffer/kernel';
import { VAULT_VERSION } from '@coffer/plugin-protocol';
import type { EVENTS, Handlers, Received, SYSTEM_VIEW, Sent } from '@coffer/plugin-protocol';
import { NEVER_ABORTED, identityTokenOf } from '@coffer/sdk';
import type { MountContext, MountEvent, Request } from '@coffer/sdk';
import type { HostDeps } from './host-deps.ts';
import { orError } from './storage-handlers.ts';
import type { FencedStorage } from './storage-handlers.ts';

/** What the calls of a plugin are answered from. */
export interface Served {
  readonly deps: HostDeps;
  readonly mount: MountContext;
  readonly entry: () => MountEntry;
  readonly storage: FencedStorage;
}

type SystemView = typeof SYSTEM_VIEW;

export function systemHandlers(served: Served): Handlers<SystemView> {
  const { deps, mount, entry } = served;
  const { system } = mount;
  const rotation = (): never => {
    mount.log.warn('a plugin asked for an unsupported feature', { feature: 'automated rotation' });
    throw new Error('automated rotation is not supported for external plugins');
  };
  return {
    DefaultLeaseTTL: () => ({ ttlSeconds: system.defaultLeaseTtlSeconds() }),
    MaxLeaseTTL: () => ({ ttlSeconds: system.maxLeaseTtlSeconds() }),
    Tainted: () => ({ value: entry().tainted }),
    CachingDisabled: () => ({ value: entry().tuning.forceNoCache }),
    MlockEnabled: () => ({ value: false }),
    LocalMount: () => ({ value: entry().local }),
    // Neither a standby nor a secondary: a plugin runs only where it may write.
    ReplicationState: () => ({ state: 0 }),
    ResponseWrapData: (wanted) => orError(() => wrap(served, wanted)),
    EntityInfo: ({ entityId }) => orError(() => entityInfo(deps, entityId)),
    GroupsForEntity: ({ entityId }) =>
      orError(async () => ({ groups: (await deps.identity().entityOf({ entityId }, entry().namespace))?.groups })),
    PluginEnv: () => ({ environment: { vaultVersion: VAULT_VERSION } }),
    GeneratePasswordFromPolicy: async ({ policyName }) => {
      if (policyName === '') throw new Error('no password policy specified');
      return { password: await system.generatePassword(policyName) };
    },
    ClusterInfo: () => ({ id: system.clusterId() }),
    GenerateIdentityToken: (wanted) => identityToken(mount, wanted),
    GetRotationInformation: rotation,
    RegisterRotationJob: rotation,
    RegisterRotationJobWithResponse: rotation,
    // Plugins call it whenever their configuration has no schedule, and there is no job to remove.
    DeregisterRotationJob: () => ({}),
  };
}

async function entityInfo(
  { identity, router }: HostDeps,
  id: string,
): Promise<Sent<SystemView['EntityInfo']['response']>> {
  const found = id === '' ? undefined : await identity().entity(id);
  if (!found) return {};
  const aliases = found.aliases.map((alias) => {
    const { type, namespace } = router.byAccessor(alias.mountAccessor)?.entry ?? {};
    return { ...alias, mountType: type, namespaceId: namespace?.id };
  });
  return { entity: { ...found, aliases, disabled: await identity().isBarred(id) } };
}

async function identityToken(
  { system }: MountContext,
  wanted: Received<SystemView['GenerateIdentityToken']['request']>,
): Promise<Sent<SystemView['GenerateIdentityToken']['response']>> {
  if (wanted.audience === '') throw new Error('a plugin identity token needs an audience');
  if (wanted.ttlSeconds < 0) throw new Error('the TTL of a plugin identity token cannot be negative');
  const token = await identityTokenOf(system, wanted);
  // The signing key may allow less than was asked for.
  const { exp, iat } = jsonObjectIn(Buffer.from(token.split('.')[1] ?? '', 'base64url').toString()) ?? {};
  return { token, ttlSeconds: Number(exp) - Number(iat) };
}

/** As `sys/wrapping/wrap`, in the mount's namespace. */
async function wrap(
  { deps, entry, storage }: Served,
  { data, ttlSeconds, jwt }: Received<SystemView['ResponseWrapData']['request']>,
): Promise<Sent<SystemView['ResponseWrapData']['response']>> {
  const request: Request = {
    id: deps.random.uuid(),
    operation: 'update',
    namespace: entry().namespace,
    path: 'sys/wrapping/wrap',
    data: {},
    headers: {},
    connection: { remoteAddress: '', remotePort: 0 },
    wrapFormat: jwt ? 'jwt' : undefined,
    deadlineMs: Number.POSITIVE_INFINITY,
    signal: NEVER_ABORTED,
    noForwarding: true,
    allowStale: false,
  };
  const response = { data: jsonObjectIn(data) ?? {} };
  const info = await storage.write((view) =>
    deps.wrapping().wrap(MountView.storeOf(view), response, request, ttlSeconds, undefined),
  );
  return { wrapInfo: { ...info, createdMs: Date.parse(info.creationTime) } };
}

/** An event has a transaction of its own, after the write that it is about. */
export const eventHandlers = ({ mount, storage }: Served): Handlers<typeof EVENTS> => ({
  async SendEvent({ type, event }) {
    const members = Object.entries(event?.metadata ?? {}).map(
      ([name, value]) => [name, typeof value === 'string' ? value : JSON.stringify(value)] as const,
    );
    const { path = '', data_path: dataPath, modified, ...details } = Object.fromEntries(members);
    const sent: MountEvent = {
      type: type as MountEvent['type'],
      path,
      ...(dataPath === undefined ? {} : { dataPath }),
      modified: modified === 'true',
      details,
    };
    await storage.write((view) => mount.events.send(view, sent));
    return {};
  },
});
