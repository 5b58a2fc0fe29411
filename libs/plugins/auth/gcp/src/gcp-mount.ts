import { ClientCache, CloudClient } from '@coffer/cloud-client';
import type { CloudAccess, Connect } from '@coffer/cloud-client';
import {
  CLOUD_PLATFORM,
  federatedAccess,
  fileAccess,
  machineAccess,
  readCredentials,
} from '@coffer/cloud-client/google';
import { LoginLookups } from '@coffer/cloud-client/login-lookups';
import { FallbackCredentials, singleConfig } from '@coffer/schedule';
import { RequestError, badRequest, identityTokenOf } from '@coffer/sdk';
import type { MountContext } from '@coffer/sdk';
import { configs, endpointOf } from './config.ts';
import type { Config } from './config.ts';
import { GoogleApi } from './google-api.ts';
import { SigningKeys } from './signing-keys.ts';
import { isMoved, requireTrustedEndpoints } from './trusted-endpoints.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

const SERVICE = { service: 'Google Cloud', scope: CLOUD_PLATFORM };
const TOKEN_URL = 'https://oauth2.googleapis.com/token';

const unusable = (reason: string): Error => new RequestError('outside-failed', `credentials: ${reason}`);

/** One mount, with its clients for Google Cloud. */
export class GcpMount {
  readonly mount: MountContext;
  readonly fallbacks: FallbackCredentials<Config>;
  readonly lookups: LoginLookups;
  readonly #connect: Connect;
  readonly #environment: Environment;
  readonly #keys = new ClientCache<SigningKeys>();
  readonly #client = new ClientCache<CloudClient>();

  constructor(mount: MountContext, connect: Connect, environment: Environment) {
    this.mount = mount;
    this.fallbacks = new FallbackCredentials(mount, {
      field: 'credentials',
      configs: singleConfig(configs),
      secretOf: ({ key }) => (key ? key.private_key_id + key.private_key : ''),
      withCredential: (config, { key }) => ({ ...config, key }),
      isMoved,
      authenticate: async (config, signal) => {
        const client = new CloudClient(this.#access(config), mount.clock, connect);
        await client.token(signal).finally(() => client.close());
      },
    });
    this.lookups = new LoginLookups(mount, 'Google Cloud');
    this.#connect = connect;
    this.#environment = environment;
  }

  signingKeys(config: Config): SigningKeys {
    const url = endpointOf(config, 'api');
    return this.#keys.get(url, () => new SigningKeys(url, this.#connect({}), this.mount));
  }

  /** Google's APIs, with the mount's credentials. @throws RequestError if it has none */
  async api(stored: Config, signal: AbortSignal): Promise<GoogleApi> {
    const config = await this.fallbacks.resolve(stored);
    const open = (): CloudClient => new CloudClient(this.#access(config), this.mount.clock, this.#connect);
    return new GoogleApi(this.#client.get([config, this.mount.system.nodeIdentity()], open), config, signal);
  }

  close(): void {
    this.#keys.close();
    this.#client.close();
  }

  #access(config: Config): CloudAccess {
    requireTrustedEndpoints(config);
    const { key, identityToken, serviceAccountEmail, endpoints } = config;
    const { system } = this.mount;
    if (key) return fileAccess(SERVICE, { ...key, type: 'service_account', token_uri: TOKEN_URL }, unusable);
    if (identityToken.audience !== '')
      return federatedAccess(SERVICE.service, {
        audience: identityToken.audience,
        serviceAccountEmail,
        subjectToken: () => identityTokenOf(system, identityToken),
      });
    const nodeIdentity = system.nodeIdentity();
    // A custom endpoint would receive the server's access token.
    if (nodeIdentity === 'never' || (nodeIdentity === 'own-places' && Object.keys(endpoints).length > 0))
      throw badRequest(
        "credentials or identity_token_audience is required: this mount in a namespace cannot use the server's identity",
      );
    const { GOOGLE_CREDENTIALS, GOOGLE_APPLICATION_CREDENTIALS, GCE_METADATA_HOST } = this.#environment;
    const file = GOOGLE_CREDENTIALS || GOOGLE_APPLICATION_CREDENTIALS;
    if (file) return fileAccess(SERVICE, readCredentials(file, unusable), unusable);
    return machineAccess(SERVICE.service, GCE_METADATA_HOST);
  }
}
