import type { ConsulAccess, ConsulConfig, ConsulRegistration } from '@coffer/config';
import type { ClientTls, ConsulConnection, ConsulSettings } from '@coffer/storage-remote';
import { readTlsFiles } from './database-tls.ts';

type Environment = Readonly<Record<string, string | undefined>>;

const REQUEST_MS_MAX = 5000;

export function consulSettings(config: ConsulConfig, env: Environment): ConsulSettings {
  return { ...consulConnection(config, env), path: config.path };
}

/** What a node tells Consul's agent of itself. */
export interface RegistrationSettings {
  readonly connection: ConsulConnection;
  readonly service: string;
  readonly tags: readonly string[];
  /** Undefined: the host of the node's own address. */
  readonly address: string | undefined;
  readonly checkSeconds: number;
}

export function registrationSettings(config: ConsulRegistration, env: Environment): RegistrationSettings {
  const { service, tags, serviceAddress, checkSeconds } = config;
  return { connection: consulConnection(config, env), service, tags, address: serviceAddress, checkSeconds };
}

/** As Consul's own programs read the environment, for what the file does not say. @throws ConfigError */
export function consulConnection(config: ConsulAccess, env: Environment): ConsulConnection {
  const address = config.address ?? (env['CONSUL_HTTP_ADDR'] || '127.0.0.1:8500');
  const scheme = config.scheme ?? (/^(1|true)$/i.test(env['CONSUL_HTTP_SSL'] ?? '') ? 'https' : 'http');
  const token = config.token ?? (env['CONSUL_HTTP_TOKEN'] || undefined);
  const tls = (): ClientTls => ({
    ...readTlsFiles(config),
    minVersion: config.tlsMinVersion,
    rejectUnauthorized: !config.tlsSkipVerify,
  });
  // What is missing is said at the start.
  tls();
  return {
    ...(address.startsWith('unix://')
      ? { url: 'http://localhost', socketPath: address.slice('unix://'.length) }
      : { url: /^https?:/.test(address) ? address : `${scheme}://${address}` }),
    tls,
    requestMsMax: REQUEST_MS_MAX,
    ...(token === undefined ? {} : { token }),
  };
}
