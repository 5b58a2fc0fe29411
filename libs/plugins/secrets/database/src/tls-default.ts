/** Which connections verify their server although they state no TLS mode. `verifiesByDefault` applies it to a host. */
import { needsVerifiedTls } from '@coffer/kernel';
import { RequestError, badRequest } from '@coffer/sdk';
import type { MountCheck, MountFinding } from '@coffer/sdk';
import { connections, driverTypeOf, settingsOf } from './connection.ts';
import type { Connection, ConnectionDetails } from './connection.ts';
import { DATABASE_TLS } from './database.conditions.ts';
import { DatabaseFailure, isInvalidSetting } from './driver/database-driver.ts';
import { isListedHost } from './driver/listed-host.ts';

const RULE = 'a connection to another host needs verified TLS unless it states another mode';

/** Fields and URL parameters that state no mode, but make sense only with TLS. */
const TLS_FIELDS: readonly (keyof ConnectionDetails)[] = [
  'ca_cert',
  'insecure_tls',
  'tls_skip_verify',
  'tls_certificate',
  'tls_certificate_key',
  'tls_server_name',
  'tls_min_version',
];
const TLS_PARAMETER = /[?&;\s](ssl\w*|tls\w*|hostnameincertificate)\s*=\s*[^&;\s]|channel_binding\s*=\s*require/i;

/** The server of a connection that states no TLS mode. */
interface UnstatedServer {
  readonly address: string;
  /** Its hosts other than this machine. */
  readonly remoteHosts: readonly string[];
}

/** Returns undefined if the connection states a mode, has an external plugin, or cannot connect at all. */
function unstatedServerOf(connection: Connection): UnstatedServer | undefined {
  if (connection.external) return undefined;
  try {
    const type = driverTypeOf(connection);
    const settings = settingsOf({ ...connection, verifiesTlsByDefault: false });
    const hosts = type.hostsWithoutTlsMode(settings, connection.details);
    if (hosts.length === 0) return undefined;
    return { address: type.loginOf(settings).server, remoteHosts: hosts.filter(needsVerifiedTls) };
  } catch (error) {
    if (isInvalidSetting(error) || error instanceof RequestError) return undefined;
    throw error;
  }
}

const remoteHostsOf = (connection: Connection): readonly string[] => unstatedServerOf(connection)?.remoteHosts ?? [];

/** Such a connection keeps the verified default, also where its host needs no TLS. */
const asksForTls = ({ details }: Connection): boolean =>
  TLS_FIELDS.some((name) => Boolean(details[name])) || TLS_PARAMETER.test(details.connection_url ?? '');

/** Whether both connections state no mode, and have the same address. */
function keepsServer(before: Connection, after: Connection): boolean {
  const former = unstatedServerOf(before);
  return former !== undefined && former.address === unstatedServerOf(after)?.address;
}

const waysOut = (connection: Connection): string =>
  `${driverTypeOf(connection).tlsRemedy}. On a private network, an operator can instead list ` +
  `${remoteHostsOf(connection).join(' and ')} in the server's setting database_hosts_without_tls, which applies to ` +
  'new connections';

/** A write of a connection. */
interface ConnectionWrite {
  readonly before: Connection | undefined;
  readonly after: Connection;
  readonly isImported: boolean;
  /** The entries of the server's setting. */
  readonly hostsWithoutTls: readonly string[];
  readonly warn: (text: string) => void;
}

/**
 * Returns the connection of a write with its default. Call it before anything connects, or compares TLS modes.
 *
 * @throws RequestError if the connection lacks a mode, and no test will show whether the default works
 */
export function withTlsDefault({ before, after, isImported, hostsWithoutTls, warn }: ConnectionWrite): Connection {
  if (after.external || isImported) return after;
  const kept = before && keepsServer(before, after) ? before : undefined;
  // A stored or imported connection with Vault's default keeps it for as long as it keeps its address.
  if (kept && !kept.verifiesTlsByDefault && !kept.hostsWithoutTls) return after;
  const verified = { ...after, verifiesTlsByDefault: true };
  const hosts = remoteHostsOf(after);
  if (hosts.length === 0 || asksForTls(after)) return verified;
  // The setting takes TLS from no stored connection, which may well work with it.
  const staysVerified = kept?.verifiesTlsByDefault === true;
  const isListed = hosts.every((host) => isListedHost(host, hostsWithoutTls));
  if (isListed && !staysVerified) return { ...after, hostsWithoutTls };
  if (after.verifies) return verified;
  const problem = `the connection states no TLS mode, and is not tested; ${RULE}`;
  if (!staysVerified) throw badRequest(`${problem}: ${waysOut(after)}`);
  warn(`${problem}: ${driverTypeOf(after).tlsRemedy}`);
  return verified;
}

/** For a connection whose address is not known. */
export const TLS_RULE =
  `${RULE}, such as tls=false or sslmode=disable in its URL, keeps the address of an imported connection, or has its ` +
  'host in database_hosts_without_tls';

/** The rule and its ways out, if the connection works only where its server has a trusted certificate. */
export function tlsRequirement(connection: Connection): string | undefined {
  const applies = connection.verifiesTlsByDefault && !asksForTls(connection) && remoteHostsOf(connection).length > 0;
  return applies ? `${RULE}: ${waysOut(connection)}` : undefined;
}

/** Adds the ways out to a failure to connect that the default may have caused. Other errors are returned unchanged. */
export function withTlsRemedy(error: unknown, connection: Connection): unknown {
  if (!(error instanceof RequestError) || !connection.verifiesTlsByDefault) return error;
  const { cause } = error;
  const isUnreachable = cause instanceof DatabaseFailure && cause.kind === 'unreachable';
  if (!isUnreachable || remoteHostsOf(connection).length === 0) return error;
  const remedy = asksForTls(connection) ? driverTypeOf(connection).tlsRemedy : waysOut(connection);
  return new RequestError(error.code, `${error.message}; ${RULE}: ${remedy}`, { cause });
}

/** Finds the stored connections to other hosts that state no TLS mode, and do not verify the server. */
export const unverifiedConnections: MountCheck = {
  info: DATABASE_TLS,
  async inspect(view) {
    const findings: MountFinding[] = [];
    for (const name of await connections.list(view)) {
      const connection = await connections.get(view, name);
      if (!connection || connection.verifiesTlsByDefault || remoteHostsOf(connection).length === 0) continue;
      const cause = connection.hostsWithoutTls ? ', because database_hosts_without_tls listed its host' : '';
      const message = `The server is not verified${cause}: ${driverTypeOf(connection).tlsRemedy}.`;
      findings.push({ path: `config/${name}`, message });
    }
    return findings;
  },
};
