/** Which connections verify their server although they state no TLS mode. `verifiesByDefault` applies it to a host. */
import { needsVerifiedTls } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import type { MountCheck, MountFinding } from '@coffer/sdk';
import { connections, driverTypeOf, settingsOf } from './connection.ts';
import type { Connection } from './connection.ts';
import { DATABASE_TLS } from './database.conditions.ts';
import { DatabaseFailure, isInvalidSetting } from './driver/database-driver.ts';

/** The server of a connection that states no TLS mode. */
interface UnstatedServer {
  readonly address: string;
  readonly isRemote: boolean;
}

/** Returns undefined if the connection states a mode, has an external plugin, or cannot connect at all. */
function unstatedServerOf(connection: Connection): UnstatedServer | undefined {
  if (connection.external) return undefined;
  try {
    const type = driverTypeOf(connection);
    const settings = settingsOf({ ...connection, verifiesTlsByDefault: false });
    const hosts = type.hostsWithoutTlsMode(settings, connection.details);
    if (hosts.length === 0) return undefined;
    return { address: type.loginOf(settings).server, isRemote: hosts.some(needsVerifiedTls) };
  } catch (error) {
    if (isInvalidSetting(error) || error instanceof RequestError) return undefined;
    throw error;
  }
}

/** A stored or imported connection with the unverified default keeps its mode for as long as it keeps its address. */
function keepsFormerDefault(before: Connection | undefined, after: Connection): boolean {
  if (!before || before.verifiesTlsByDefault) return false;
  const former = unstatedServerOf(before);
  return former !== undefined && former.address === unstatedServerOf(after)?.address;
}

/** Returns the connection of a write with its default. Call it before anything connects, or compares TLS modes. */
export function withTlsDefault({
  before,
  after,
  isImported,
}: {
  before: Connection | undefined;
  after: Connection;
  isImported: boolean;
}): Connection {
  if (after.external || isImported || keepsFormerDefault(before, after)) return after;
  return { ...after, verifiesTlsByDefault: true };
}

/** Adds the ways out to a failure to connect that the default may have caused. Other errors are returned unchanged. */
export function withTlsRemedy(error: unknown, connection: Connection): unknown {
  if (!(error instanceof RequestError) || !connection.verifiesTlsByDefault) return error;
  const { cause } = error;
  const isUnreachable = cause instanceof DatabaseFailure && cause.kind === 'unreachable';
  if (!isUnreachable || !unstatedServerOf(connection)?.isRemote) return error;
  const rule = 'a connection to another host needs verified TLS unless it states another mode';
  const message = `${error.message}; ${rule}: ${driverTypeOf(connection).tlsRemedy}`;
  return new RequestError(error.code, message, { cause });
}

/** Finds the stored connections to other hosts that state no TLS mode, and do not verify the server. */
export const unverifiedConnections: MountCheck = {
  info: DATABASE_TLS,
  async inspect(view) {
    const findings: MountFinding[] = [];
    for (const name of await connections.list(view)) {
      const connection = await connections.get(view, name);
      if (!connection || connection.verifiesTlsByDefault || !unstatedServerOf(connection)?.isRemote) continue;
      const message = `The server is not verified: ${driverTypeOf(connection).tlsRemedy}.`;
      findings.push({ path: `config/${name}`, message });
    }
    return findings;
  },
};
