import { isDeepStrictEqual } from 'node:util';
import { LATEST_MS, refuseSocket, verifiesByDefault } from '../driver/database-driver.ts';
import type { ConnectionSettings } from '../driver/database-driver.ts';
import { hostAndPortOf, invalidUrl, percentDecoded, urlParts, withCredentials } from '../driver/url-credentials.ts';
import { DEFAULT_DATABASE } from './statements.ts';
import { UriOptions } from './uri-options.ts';
import { writeConcernOf } from './write-concern.ts';
import type { WriteConcern } from './write-concern.ts';

export const PORT = 27_017;
export const HOSTS_MAX = 50;
export const X509 = 'MONGODB-X509';
const MECHANISMS = ['SCRAM-SHA-256', 'SCRAM-SHA-1', X509, 'PLAIN'] as const;
const TIMEOUT_MS = 10_000;

export type Address = { readonly host: string; readonly port: number } | { readonly path: string };

/** Where a `connection_url` leads, and how to log in there. */
export interface Deployment {
  readonly seeds: readonly Address[];
  /** Of `mongodb+srv://`, whose only seed is a name to look up. */
  readonly srvServiceName: string | undefined;
  readonly replicaSet: string | undefined;
  readonly isDirect: boolean;
  readonly isLoadBalanced: boolean;
  readonly user: string;
  /** Secret. */
  readonly password: string;
  /** Undefined: the best SCRAM that the server offers. */
  readonly mechanism: (typeof MECHANISMS)[number] | undefined;
  readonly authSource: string | undefined;
  /** Of the URL's path. The users of static roles are there. */
  readonly database: string;
  /** The mode wherever TLS is on. `tlsAt` gives that of a server. */
  readonly verification: 'unverified' | 'verified';
  /** Whether the settings turn TLS on for all servers. */
  readonly hasTls: boolean;
  /** Whether they turn it on or off. */
  readonly statesTlsMode: boolean;
  readonly appName: string;
  readonly connectTimeoutMs: number;
  readonly serverSelectionTimeoutMs: number;
  readonly writeConcern: WriteConcern;
  readonly warnings: readonly string[];
}

/**
 * Reads a URI (https://www.mongodb.com/docs/manual/reference/connection-string/). The client library never sees it, so
 * only the options that are read here take effect.
 *
 * @throws DatabaseFailure `settings`
 */
export function deploymentOf(settings: ConnectionSettings): Deployment {
  const parts = urlParts(settings.connectionUrl);
  if (parts?.scheme !== 'mongodb' && parts?.scheme !== 'mongodb+srv')
    throw invalidUrl('expected mongodb://{{username}}:{{password}}@HOST:PORT/DATABASE, or mongodb+srv://');
  if (`${parts.user} ${parts.hosts} ${parts.path} ${parts.query}`.includes('{{password}}'))
    throw invalidUrl('{{password}} may be used only as the password');
  if (percentDecoded(parts.user).includes('{{password}}') || parts.path.includes('@'))
    throw invalidUrl('percent-encode special characters in the username and password');
  const isSrv = parts.scheme === 'mongodb+srv';
  const options = new UriOptions(parts.query);
  const seeds = parts.hosts.split(',').map((host) => addressOf(host, settings));
  const isDirect = options.flag('directConnection') ?? options.text('connect') === 'direct';
  const isLoadBalanced = options.flag('loadBalanced') ?? false;
  if (seeds.length > HOSTS_MAX) throw invalidUrl(`expected at most ${String(HOSTS_MAX)} hosts`);
  if (isSrv && !/^[\w.-]+$/.test(parts.hosts)) throw invalidUrl('mongodb+srv:// takes one host name, without a port');
  if ((isDirect || isLoadBalanced) && seeds.length > 1)
    throw invalidUrl('directConnection and loadBalanced take one host');
  const password = withCredentials(percentDecoded(parts.password), settings);
  const tls = tlsOf(options, settings, isSrv);
  const urlAuthSource = options.text('authSource');
  const ofUrl = options.milliseconds('connectTimeoutMS') ?? TIMEOUT_MS;
  return {
    seeds,
    srvServiceName: isSrv ? (options.text('srvServiceName') ?? 'mongodb') : undefined,
    replicaSet: options.text('replicaSet'),
    isDirect,
    isLoadBalanced,
    user: withCredentials(percentDecoded(parts.user), settings),
    password,
    mechanism: mechanismOf(options, settings.tlsCertificate !== '', parts.password !== '', tls.hasTls),
    authSource: settings.authSource ?? urlAuthSource,
    database: percentDecoded(parts.path) || DEFAULT_DATABASE,
    ...tls,
    appName: options.text('appName') ?? 'Coffer',
    connectTimeoutMs: Math.min((settings.timeoutSeconds ?? 0) * 1000 || ofUrl, LATEST_MS),
    serverSelectionTimeoutMs: options.milliseconds('serverSelectionTimeoutMS') ?? TIMEOUT_MS,
    writeConcern: writeConcernOf(settings.writeConcern ?? '', urlWriteConcern(options)),
    warnings: options.warnings(),
  };
}

function addressOf(text: string, settings: ConnectionSettings): Address {
  const path = percentDecoded(text);
  if (/^\/[^\0]*\.sock$/.test(path)) {
    refuseSocket(settings);
    return { path };
  }
  const address = hostAndPortOf(text, PORT);
  if (!address) throw invalidUrl('expected HOST or HOST:PORT, separated by commas');
  return address;
}

function tlsOf(
  options: UriOptions,
  settings: ConnectionSettings,
  isSrv: boolean,
): Pick<Deployment, 'verification' | 'hasTls' | 'statesTlsMode'> {
  const said = [options.flag('tls'), options.flag('ssl')];
  const skips = ['tlsInsecure', 'sslInsecure', 'tlsAllowInvalidCertificates'].map((name) => options.flag(name));
  // Certificates turn TLS on, whatever the URL says.
  const isOn = said.includes(true) || settings.tlsCa !== '' || settings.tlsCertificate !== '';
  const hasTls = isOn || (isSrv && !said.includes(false));
  const verification = skips.includes(true) || settings.skipsTlsVerification ? 'unverified' : 'verified';
  return { verification, hasTls, statesTlsMode: hasTls || said.includes(false) };
}

export const hostOf = (address: Address): string => ('host' in address ? address.host : address.path);

/** The TLS mode for one server. It need not be a seed: a local seed may name a primary on another host. */
export function tlsAt(
  deployment: Deployment,
  settings: ConnectionSettings,
  address: Address,
): 'off' | 'unverified' | 'verified' {
  const hasTls = deployment.statesTlsMode ? deployment.hasTls : verifiesByDefault(settings, hostOf(address));
  return hasTls ? deployment.verification : 'off';
}

function mechanismOf(
  options: UriOptions,
  hasCertificate: boolean,
  hasPassword: boolean,
  hasTls: boolean,
): Deployment['mechanism'] {
  const name = options.text('authMechanism')?.toUpperCase();
  if (name === undefined || name === 'DEFAULT') return hasCertificate && !hasPassword ? X509 : undefined;
  const mechanism = MECHANISMS.find((each) => each === name);
  // The others log in with the node's cloud or Kerberos identity.
  if (mechanism === undefined) throw invalidUrl(`authMechanism: expected one of ${MECHANISMS.join(', ')}`);
  if (mechanism === X509 && !hasCertificate) throw invalidUrl(`authMechanism=${X509} needs tls_certificate_key`);
  if (mechanism === 'PLAIN' && !hasTls) throw invalidUrl('authMechanism=PLAIN needs tls=true');
  return mechanism;
}

/** A majority by default: a failover would lose a user that only the primary has. */
function urlWriteConcern(options: UriOptions): WriteConcern {
  const w = options.text('w') ?? 'majority';
  const [j, wtimeout] = [options.flag('journal'), options.milliseconds('wtimeoutMS')];
  return { w: /^\d+$/.test(w) ? Number(w) : w, ...(j && { j }), ...(wtimeout !== undefined && { wtimeout }) };
}

/** Whether a password that was meant for one deployment could get to somebody else by the new settings. */
export function leadsElsewhere(before: ConnectionSettings, after: ConnectionSettings): boolean {
  const next = deploymentOf(after);
  if (!/^\s*mongodb(\+srv)?:/.test(before.connectionUrl)) return true;
  const former = deploymentOf(before);
  const place = ({ seeds, srvServiceName, user, mechanism }: Deployment) => [seeds, srvServiceName, user, mechanism];
  const trust = ({ tlsCa, tlsServerName }: ConnectionSettings) => [tlsCa, tlsServerName];
  const isVerifiedLess = (seed: Address): boolean => {
    const formerTls = tlsAt(former, before, seed);
    const nextTls = tlsAt(next, after, seed);
    if (formerTls === 'verified') return nextTls !== 'verified' || !isDeepStrictEqual(trust(before), trust(after));
    return formerTls !== 'off' && nextTls === 'off';
  };
  return !isDeepStrictEqual(place(former), place(next)) || next.seeds.some(isVerifiedLess);
}
