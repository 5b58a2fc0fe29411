import { badRequest, defineIntent, defineSecretType, defineSharedSecret } from '@coffer/sdk';
import type { LeaseServer, RequestContext } from '@coffer/sdk';
import type { Place } from './consul-api.ts';
import type { Consul } from './consul.ts';
import { roles } from './role.ts';
import type { Role } from './role.ts';

/** A token of Consul, as the lease and the intent keep it. */
export interface Token extends Place, LeaseServer {
  readonly accessor: string;
  readonly role: string;
}

/** What may do everything. */
const MANAGEMENT = 'global-management';

/** A Consul that answers again may still do for this time what it was asked for before. In milliseconds. */
const LATEST_MS = 10_000;

async function remove(consul: Consul, token: Token, signal: AbortSignal): Promise<void> {
  const route = await consul.servers.newest(token.server);
  await consul.through(route, (api) => api.deleteToken(token.accessor, token, signal));
}

export const makingToken = defineIntent('token', { onlyCreates: true, latestMs: LATEST_MS, undo: remove });

export const tokenSecret = defineSecretType('token', {
  namedBy: ['accessor'],
  async renew(_: Consul, { role: name }: Token, { view, incrementSeconds }) {
    const role = await roles.get(view, name);
    if (!role) throw badRequest(`issuing role "${name}" not found`);
    return { ttlSeconds: incrementSeconds || role.ttlSeconds, maxTtlSeconds: role.maxTtlSeconds };
  },
  async revoke(consul: Consul, token: Token, context) {
    const { accessor, server } = token;
    const { signal } = context.request;
    await consul.servers.revoke(context, { name: accessor, server }, (route, { mayHaveMoved }) =>
      consul.through(route, async (api) => {
        const existed = mayHaveMoved ? await api.hasToken(accessor, token, signal) : undefined;
        await api.deleteToken(accessor, token, signal);
        return existed;
      }),
    );
  },
});

/** For roles with `share_per_entity`. */
export const sharedToken = defineSharedSecret(tokenSecret);

/** Both ids are chosen here: the token can be taken back whatever becomes of the answer. @throws RequestError */
export function makeToken(
  consul: Consul,
  name: string,
  role: Role,
  { outside, caller, nowMs }: RequestContext,
): Promise<{ readonly token: Token; readonly secretId: string }> {
  return outside(makingToken, async (begin, signal) => {
    const { random } = consul.mount;
    const { consulNamespace, partition } = role;
    const [accessor, secretId] = [random.uuid(), random.uuid()];
    const api = await consul.api();
    const token = { accessor, role: name, consulNamespace, partition, server: api.address };
    await begin(token);
    const policies = role.tokenType === 'management' ? [MANAGEMENT, ...role.policies] : role.policies;
    const body = {
      AccessorID: accessor,
      SecretID: secretId,
      Description: `Vault ${name} ${caller?.displayName ?? ''} ${String(Math.floor(nowMs / 1000))}`,
      Policies: policies.map((policy) => ({ Name: policy })),
      Roles: role.consulRoles.map((each) => ({ Name: each })),
      ServiceIdentities: servicesIn(role.serviceIdentities),
      // Before 1.8.1 Consul refuses the very name.
      ...(role.nodeIdentities.length > 0 ? { NodeIdentities: role.nodeIdentities.map(nodeIn) } : {}),
      Local: role.isLocal,
    };
    await api.ask('failed to create the token', 'PUT', 'token', { signal, body, place: role });
    return { token, secretId };
  });
}

const servicesIn = (text: string) =>
  text
    .split(';')
    .filter(Boolean)
    .map((each) => {
      const [ServiceName = '', datacenters = ''] = each.trim().split(':');
      return { ServiceName, Datacenters: datacenters.split(',').filter(Boolean) };
    });

function nodeIn(text: string) {
  const [NodeName = '', Datacenter = ''] = text.split(':');
  return { NodeName, Datacenter };
}
