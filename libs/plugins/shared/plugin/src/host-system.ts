import { DEFAULT_PASSWORD_POLICY, generatePassword } from '@coffer/core-passwords';
import { RpcError, SYSTEM_VIEW } from '@coffer/plugin-protocol';
import { badRequest } from '@coffer/sdk';
import type { Caller, EntityView, SystemView } from '@coffer/sdk';
import { PluginError, unavailable, withUnavailable } from './plugin.ts';
import type { Host, MountSetup, WireRequest } from './plugin.ts';

/** What the server tells of itself. The SDK's getters do not wait, so their values are fetched beforehand. */
export class HostSystem {
  readonly view: SystemView;
  readonly #host: Host;
  #ttls = { defaultSeconds: 0, maxSeconds: 0 };
  #clusterId = '';

  constructor({ host, random }: MountSetup) {
    this.#host = host;
    this.view = {
      defaultLeaseTtlSeconds: () => this.#ttls.defaultSeconds,
      maxLeaseTtlSeconds: () => this.#ttls.maxSeconds,
      clusterId: () => this.#clusterId || unavailable("this server's cluster ID"),
      // Only the plugin reads its storage, so the cluster's data format does not limit it.
      dataFormat: () => Number.MAX_SAFE_INTEGER,
      isActive: () => true,
      nodeIdentity: () => 'never',
      openedAddresses: () => ['0.0.0.0/0', '::/0'],
      generatePassword: async (name) =>
        name ? this.#password(name) : generatePassword(DEFAULT_PASSWORD_POLICY, random),
      apiAddress: () => unavailable('system.apiAddress'),
      claimWellKnown: () => unavailable('system.claimWellKnown'),
      identityToken: () => unavailable('system.identityToken'),
    };
  }

  async start(): Promise<void> {
    await this.refresh();
    try {
      this.#clusterId = (await this.#host(SYSTEM_VIEW.ClusterInfo, {})).id;
    } catch (error) {
      if (!(error instanceof RpcError && error.isUnimplemented)) throw error;
    }
  }

  /** A plugin is not told when its mount is tuned. */
  async refresh(): Promise<void> {
    const [byDefault, max] = await Promise.all([
      this.#host(SYSTEM_VIEW.DefaultLeaseTTL, {}),
      this.#host(SYSTEM_VIEW.MaxLeaseTTL, {}),
    ]);
    this.#ttls = { defaultSeconds: byDefault.ttlSeconds, maxSeconds: max.ttlSeconds };
  }

  async #password(policyName: string): Promise<string> {
    try {
      return (await this.#host(SYSTEM_VIEW.GeneratePasswordFromPolicy, { policyName })).password;
    } catch (error) {
      if (!(error instanceof RpcError) || error.isUnavailable) throw error;
      throw badRequest(`cannot generate a password by the policy "${policyName}": ${error.message}`);
    }
  }

  callerOf({ clientTokenAccessor: accessor, displayName, entityId }: WireRequest): Caller {
    const missing = [
      'policies',
      'metadata',
      'tokenType',
      'numUses',
      'orphan',
      'isDenied',
      'isRestricted',
      'mayCreate',
      'actsForAnother',
    ] as const;
    const entity = async (): Promise<EntityView | undefined> => (entityId === '' ? undefined : this.#entity(entityId));
    const known = { accessor, saltedTokenId: accessor, displayName, entityId, entity };
    return withUnavailable<Caller, (typeof missing)[number]>('caller', missing, known);
  }

  async #entity(entityId: string): Promise<EntityView | undefined> {
    const [info, { groups, error }] = await Promise.all([
      this.#host(SYSTEM_VIEW.EntityInfo, { entityId }),
      this.#host(SYSTEM_VIEW.GroupsForEntity, { entityId }),
    ]);
    if (info.error || error) throw new PluginError(`the server failed to read the entity: ${info.error || error}`);
    if (!info.entity) return undefined;
    const { id, name, metadata, aliases } = info.entity;
    return withUnavailable<EntityView, 'policies'>('entity', ['policies'], { id, name, metadata, aliases, groups });
  }
}
