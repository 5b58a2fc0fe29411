import { PodFiles } from '@coffer/kubernetes-api';
import type { EngineType, MountContext } from '@coffer/sdk';
import { SecretsEngine } from '@coffer/sdk-nest';
import { checkPath } from './check.path.ts';
import { Cluster } from './cluster.ts';
import { configPath } from './config.path.ts';
import { credsPath, makingAccess, tokenSecret } from './creds.path.ts';
import { rolePath, rolesPath } from './roles.path.ts';

/** Makes tokens for service accounts of a Kubernetes cluster. */
@SecretsEngine()
export class KubernetesEngine implements EngineType<Cluster> {
  readonly help = {
    synopsis: 'Makes tokens for service accounts of Kubernetes.',
    description:
      'config names the API server of the cluster, roles/<name> says for whom tokens are made, and creds/<name> makes them. Accounts, roles and bindings that are made for a token are removed with its lease.',
  };
  readonly paths = [configPath, checkPath, rolesPath, rolePath, credsPath];
  readonly secretTypes = [tokenSecret];
  readonly intentTypes = [makingAccess];
  protected readonly pod: PodFiles = new PodFiles();
  protected readonly environment: Cluster['environment'] = process.env;

  create(mount: MountContext): Cluster {
    return new Cluster(mount, this.pod, this.environment);
  }

  stop(cluster: Cluster): void {
    cluster.close();
  }
}
