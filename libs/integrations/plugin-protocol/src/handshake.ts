/** A host starts a plugin with certain environment variables, and the plugin prints where it listens. */
import { X509Certificate } from 'node:crypto';

/** `backend`: a secrets engine or an auth method. */
export type Protocol = 'backend' | 'database';

/** The cookie is no secret: by it a plugin knows that a host has started it. */
const PROTOCOLS = {
  backend: { cookie: { VAULT_BACKEND_PLUGIN: '6669da05-b1c8-4f49-97d9-c8e5bed98e20' }, versions: ['5'] },
  database: { cookie: { VAULT_DATABASE_PLUGIN: '926a0820-aea2-be28-51d6-83cdf00e8edb' }, versions: ['5', '6'] },
} as const;

/** The Vault release whose plugin interface a host offers. Plugins compare it with the oldest that they support. */
export const VAULT_VERSION = '2.0.1';

/** @param hostCertificate PEM. @param socketDirectory where the plugin creates its socket */
export const handshakeEnvironment = (
  protocol: Protocol,
  hostCertificate: string,
  socketDirectory: string,
): Readonly<Record<string, string>> => ({
  ...PROTOCOLS[protocol].cookie,
  PLUGIN_PROTOCOL_VERSIONS: PROTOCOLS[protocol].versions.join(','),
  PLUGIN_CLIENT_CERT: hostCertificate,
  PLUGIN_UNIX_SOCKET_DIR: socketDirectory,
  VAULT_PLUGIN_AUTOMTLS_ENABLED: 'true',
  BAO_PLUGIN_AUTOMTLS_ENABLED: 'true',
  VAULT_VERSION,
  BAO_VERSION: VAULT_VERSION,
});

export interface Handshake {
  readonly socket: string;
  /** Of the plugin, as PEM. */
  readonly certificate: string;
}

/**
 * Reads `1|5|unix|<socket>|grpc|<certificate>`.
 *
 * @throws Error that says what is wrong. It does not quote the line, which an arbitrary program may have printed
 */
export function parseHandshake(protocol: Protocol, line: string): Handshake {
  const [core, version = '', network, socket = '', transport, certificate = ''] = line.trim().split('|');
  if (core !== '1' || !/^\d{1,4}$/.test(version)) throw new Error('its first line of output is no plugin handshake');
  const versions: readonly string[] = PROTOCOLS[protocol].versions;
  if (!versions.includes(version))
    throw new Error(
      `it uses protocol version ${version}, expected ${versions.join(' or ')}: rebuild it with a newer SDK`,
    );
  if (network !== 'unix' || transport !== 'grpc') throw new Error('it does not serve gRPC on a Unix socket');
  try {
    return { socket, certificate: new X509Certificate(Buffer.from(certificate, 'base64')).toString() };
  } catch (error) {
    throw new Error('its handshake has no valid TLS certificate', { cause: error });
  }
}

/** What a host tells the plugin that it starts. */
export interface HostOffer {
  /** PEM. */
  readonly hostCertificate: string;
  /** Undefined where the plugin may choose. */
  readonly socketDirectory: string | undefined;
}

/** Reads the environment of a secrets engine or auth method. @throws Error that says why it cannot be served */
export function readHostOffer(environment: Readonly<Record<string, string | undefined>>): HostOffer {
  const { cookie, versions } = PROTOCOLS.backend;
  if (environment.VAULT_BACKEND_PLUGIN !== cookie.VAULT_BACKEND_PLUGIN)
    throw new Error('this program is a secrets or auth plugin: register it with a server, which then starts it');
  if (!environment.PLUGIN_PROTOCOL_VERSIONS?.split(',').includes(versions[0]))
    throw new Error(`the server does not offer plugin protocol version ${versions[0]}: upgrade the server`);
  const { PLUGIN_CLIENT_CERT: hostCertificate, PLUGIN_UNIX_SOCKET_DIR: directory } = environment;
  if (!hostCertificate) throw new Error('the server sent no TLS certificate (PLUGIN_CLIENT_CERT): upgrade the server');
  return { hostCertificate, socketDirectory: directory || undefined };
}

/** The line that a secrets engine or auth method prints once it listens. */
export function formatHandshake({ socket, certificate }: Handshake): string {
  const der = new X509Certificate(certificate).raw.toString('base64').replaceAll('=', '');
  return ['1', PROTOCOLS.backend.versions[0], 'unix', socket, 'grpc', der].join('|');
}
