import { membersIn, refusalCode } from '@coffer/http-client';
import { BoundedCache } from '@coffer/kernel';
import { ApiServers, mayHavePodToken, ownClusterUrl } from '@coffer/kubernetes-api';
import type { ApiRequest, Environment, PodFiles } from '@coffer/kubernetes-api';
import { DEFAULT_CONNECTION, LeaseServers, RequestError, badRequest } from '@coffer/sdk';
import type { MountContext, ServerRoute } from '@coffer/sdk';
import { CERTIFICATE, config } from './config.ts';
import type { Config } from './config.ts';

export type Json = Readonly<Record<string, unknown>>;

const REFUSED_MAX = 10_000;

const notConfigured = (): RequestError => badRequest('could not load backend configuration: write config first');

/** A failure that the API server has answered with. */
export class ApiFailure extends RequestError {
  /** Of HTTP. */
  readonly apiStatus: number;

  constructor(doing: string, apiStatus: number, message: string) {
    super(refusalCode(apiStatus), `${doing}: ${message}`);
    this.apiStatus = apiStatus;
  }
}

/** What removing objects needs. */
export type Asker = Pick<Cluster, 'ask' | 'refused'>;

/** A mount of the engine: what its paths share. */
export class Cluster {
  readonly mount: MountContext;
  /** Variables that Kubernetes sets in pods. */
  readonly environment: Environment;
  /**
   * Objects that were planned and not made, by their attempt and path. They are not removed: what is there is
   * another's. Kept for the second undo, too.
   */
  readonly refused = new BoundedCache<string, true>(REFUSED_MAX);
  readonly servers: LeaseServers<Config>;
  readonly #pod: PodFiles;
  readonly #apiServers: ApiServers;

  constructor(mount: MountContext, pod: PodFiles, environment: Environment) {
    this.mount = mount;
    this.environment = environment;
    this.servers = new LeaseServers(mount, {
      configured: async (view) => config.get(view),
      serverOf: (found) => this.addressOf(found),
      notConfigured,
      // Tokens of existing service accounts leave nothing to remove.
      connectionOf: ({ objects }) => (Array.isArray(objects) && objects.length > 0 ? DEFAULT_CONNECTION : undefined),
    });
    this.#pod = pod;
    this.#apiServers = new ApiServers(mount.clock);
  }

  /**
   * Asks the API server as the mount's service account.
   *
   * @param doing begins the text of an error
   * @throws ApiFailure with the server's own words; RequestError where it does not answer, or nothing is configured
   */
  async ask(doing: string, request: Omit<ApiRequest, 'token'>): Promise<Json> {
    const found = await config.get(this.mount.view);
    if (!found) throw notConfigured();
    return this.#ask(this.#apiServers, found, doing, request);
  }

  /** Lends `ask` for the current or a former configuration. @throws RequestError */
  async through<T>(route: ServerRoute<Config>, work: (asker: Asker) => Promise<T>): Promise<T> {
    if (!route.isFormer) return work(this);
    const apiServers = new ApiServers(this.mount.clock);
    const ask: Asker['ask'] = (doing, request) => this.#ask(apiServers, route.config, doing, request);
    return work({ ask, refused: this.refused }).finally(() => apiServers.close());
  }

  async #ask(apiServers: ApiServers, found: Config, doing: string, request: Omit<ApiRequest, 'token'>): Promise<Json> {
    const { host, caCert, disableLocalCaJwt } = found;
    const url = host || ownClusterUrl(this.environment);
    if (url === '')
      throw badRequest('kubernetes_host was unset and could not be determined from environment variables');
    if (caCert !== '' && !caCert.includes(CERTIFICATE))
      throw badRequest(`kubernetes_ca_cert holds no certificate: expected PEM with ${CERTIFICATE}`);
    const server = apiServers.at(url, caCert || (disableLocalCaJwt ? '' : await this.#pod.caCert()));
    const answer = await server.send({ ...request, token: await this.ownToken(found) });
    const body = membersIn(answer);
    // A proxy without a way to the cluster says 404, too. All that the API server says has a kind, but for its version.
    if (typeof (body.kind ?? body.gitVersion) !== 'string')
      throw new RequestError(
        'outside-failed',
        `${doing}: unexpected response with status ${String(answer.status)}: the server does not look like a Kubernetes API server`,
      );
    if (answer.status >= 200 && answer.status < 300) return body;
    const message = typeof body.message === 'string' ? body.message : `status ${String(answer.status)}`;
    throw new ApiFailure(doing, answer.status, message);
  }

  /** The token with which the mount calls the API server; '' for none. Secret. @throws RequestError */
  async ownToken({ host, token, disableLocalCaJwt }: Config): Promise<string> {
    return token || (disableLocalCaJwt ? '' : this.#podToken(host));
  }

  /** The address of the API server; undefined without a configuration. */
  addressOf(found: Config | undefined): string | undefined {
    return found && (found.host || ownClusterUrl(this.environment)).replace(/^https:\/\/|\/$/gi, '');
  }

  /** @throws RequestError where the mount may not have it sent there */
  #podToken(host: string): Promise<string> {
    if (mayHavePodToken(this.mount.system.nodeIdentity(), host, this.environment)) return this.#pod.token();
    throw badRequest(
      "service_account_jwt is required in config: only mounts in the root namespace may use the pod's own token",
    );
  }

  close(): void {
    this.#apiServers.close();
  }
}
