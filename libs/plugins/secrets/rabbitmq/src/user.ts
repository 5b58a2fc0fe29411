import { badRequest, collection, defineIntent, defineSecretType, defineSharedSecret } from '@coffer/sdk';
import type { LeaseServer, RequestContext } from '@coffer/sdk';
import { Broker } from './broker.ts';
import { leaseConfig } from './lease-config.path.ts';
import { passwordHash } from './password-hash.ts';
import type { Rabbitmq } from './rabbitmq.ts';
import type { Role } from './role.ts';
import { newUsername } from './username.ts';

/** A user of the broker, as its lease keeps it. */
export interface User extends LeaseServer {
  readonly username: string;
  /** Where an operator's template may make the name again: tells the user from a later one. */
  readonly id?: string;
}

/** Ids of such users by their names, while they live: the end of an earlier lease must not take them away. */
const namedUsers = collection<string>('named-user/');

/** A user that may be there, and that nobody was given. */
export interface BegunUser extends User {
  /** Tells it from another one of the same name. */
  readonly passwordHash: string;
}

/** A broker that answers again may still do for this time what it was asked for before. In milliseconds. */
const LATEST_MS = 10_000;

export const makingUser = defineIntent('user', {
  onlyCreates: true,
  latestMs: LATEST_MS,
  async undo(rabbitmq: Rabbitmq, begun: BegunUser, signal: AbortSignal): Promise<void> {
    const { username, passwordHash: hash, server } = begun;
    const { config } = await rabbitmq.servers.newest(server);
    const broker = new Broker(config, rabbitmq.http);
    await rabbitmq.userLocks.run(username, async () => {
      if ((await broker.passwordHashOf(username, signal)) === hash) await broker.deleteUser(username, signal);
    });
  },
});

export const userSecret = defineSecretType('creds', {
  namedBy: ['username'],
  async renew(_: Rabbitmq, _user: User, { view, incrementSeconds }) {
    const { ttlSeconds = 0, maxTtlSeconds = 0 } = (await leaseConfig.get(view)) ?? {};
    return { ttlSeconds: incrementSeconds || ttlSeconds, maxTtlSeconds };
  },
  async revoke(rabbitmq: Rabbitmq, { id, username, server }: User, context): Promise<void> {
    const { view, request } = context;
    const holder = await namedUsers.get(view, encodeURIComponent(username));
    const hasSuccessor = holder !== undefined && holder !== id;
    await rabbitmq.servers.revoke(context, { name: username, server }, async (route) => {
      // The name was free for another one, so this user is gone, unless the mount has left its broker since.
      if (hasSuccessor && !(route.isFormer && route.server === server)) return false;
      const broker = new Broker(route.config, rabbitmq.http);
      return rabbitmq.userLocks.run(username, () => broker.deleteUser(username, request.signal));
    });
    if (holder !== undefined && !hasSuccessor) namedUsers.delete(view, encodeURIComponent(username));
  },
});

/** For roles with `share_per_entity`. */
export const sharedUser = defineSharedSecret(userSecret);

/** Makes a user who may do what a role says. @throws RequestError */
export async function makeUser(
  rabbitmq: Rabbitmq,
  roleName: string,
  role: Role,
  context: RequestContext,
): Promise<{ readonly user: User; readonly password: string }> {
  const made = await context.outside(makingUser, async (begin, signal) => {
    const { mount, userLocks } = rabbitmq;
    const connection = await rabbitmq.connection();
    const broker = await rabbitmq.broker();
    const names = { DisplayName: context.caller?.displayName ?? '', RoleName: roleName };
    const username = newUsername(connection, names, mount);
    const password = await mount.system.generatePassword(connection.passwordPolicy);
    const hash = passwordHash(password, mount.random);
    await userLocks.run(username, async () => {
      // The broker would give the password to the one who is there.
      if (connection.usernameTemplate !== '' && (await broker.passwordHashOf(username, signal)) !== undefined)
        throw badRequest(`username_template generated "${username}", but that user already exists`);
      await begin({ username, passwordHash: hash, server: connection.uri });
      await broker.putUser({ name: username, passwordHash: hash, tags: role.tags }, signal);
      await permitAll(broker, username, role, signal);
    });
    const user: User = {
      username,
      server: connection.uri,
      ...(connection.usernameTemplate === '' ? {} : { id: mount.random.uuid() }),
    };
    return { user, password };
  });
  const { id, username } = made.user;
  if (id !== undefined) namedUsers.put(context.view, encodeURIComponent(username), id);
  return made;
}

async function permitAll(broker: Broker, name: string, role: Role, signal: AbortSignal): Promise<void> {
  for (const [vhost, permission] of Object.entries(role.vhosts)) await broker.permit(name, vhost, permission, signal);
  for (const [vhost, exchanges] of Object.entries(role.vhostTopics ?? {}))
    for (const [exchange, permission] of Object.entries(exchanges))
      await broker.permitTopic(name, vhost, exchange, permission, signal);
}
