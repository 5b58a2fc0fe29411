import { ApiServers, mayHavePodToken } from '@coffer/kubernetes-api';
import type { Environment, PodFiles } from '@coffer/kubernetes-api';
import { Complaints, PasswordSeal } from '@coffer/outside-login';
import { badRequest } from '@coffer/sdk';
import type { MountContext, ReadableView } from '@coffer/sdk';
import { config } from './config.ts';
import type { Config } from './config.ts';
import { KubernetesApi } from './kubernetes-api.ts';

/** A mount of the method: what its paths share. */
export class Kubernetes {
  readonly mount: MountContext;
  readonly #pod: PodFiles;
  readonly #environment: Environment;
  /** Tokens of logins are kept until these end, since renewals have them reviewed again. */
  readonly tokens: PasswordSeal;
  readonly #servers: ApiServers;
  /** For the operator: clients are told no more than that they may not. */
  readonly complaints: Complaints;

  /** @param environment variables that Kubernetes sets in pods */
  constructor(mount: MountContext, pod: PodFiles, environment: Environment) {
    this.mount = mount;
    this.#pod = pod;
    this.#environment = environment;
    this.#servers = new ApiServers(mount.clock);
    this.tokens = new PasswordSeal(mount);
    this.complaints = new Complaints(mount);
  }

  /** @throws RequestError where nothing is configured */
  async config(view: ReadableView): Promise<Config> {
    const found = await config.get(view);
    if (!found) throw badRequest('could not load backend configuration: write kubernetes_host to config first');
    return found;
  }

  /** Mounts of a namespace have none: tokens review themselves, as outside of a pod. */
  sendsPodToken(host: string): boolean {
    return mayHavePodToken(this.mount.system.nodeIdentity(), host, this.#environment);
  }

  /** Whether the server runs in a pod that has the cluster's CA certificate. */
  async hasPodCa(): Promise<boolean> {
    return (await this.#pod.caCert()) !== '';
  }

  /** The API server, asked with the token and the authority of the pod where the configuration has none. */
  async api(
    { host, caCert, tokenReviewerJwt, disableLocalCaJwt }: Config,
    { withPodToken = true } = {},
  ): Promise<KubernetesApi> {
    const caPem = caCert || (disableLocalCaJwt ? '' : await this.#pod.caCert());
    const reviewer =
      tokenReviewerJwt ||
      (disableLocalCaJwt || !withPodToken || !this.sendsPodToken(host) ? '' : await this.#pod.token());
    return new KubernetesApi(this.#servers.at(host, caPem), reviewer || undefined);
  }

  close(): void {
    this.#servers.close();
  }
}
