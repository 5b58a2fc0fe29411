import { join } from 'node:path';
import { ConfigError } from '@coffer/config';
import type { KubernetesAccess, KubernetesConfig, PodRegistration } from '@coffer/config';
import { NodeConnection, missingVariables, ownClusterUrl } from '@coffer/kubernetes-api';
import type { KubernetesConnection, KubernetesSettings } from '@coffer/storage-remote';
import { textOf } from './database-tls.ts';

type Environment = Readonly<Record<string, string | undefined>>;

/** Where Kubernetes puts the files of a pod. */
const POD_FILES = '/var/run/secrets/kubernetes.io/serviceaccount';
const REGISTRATION_MS_MAX = 5000;

/** A pod whose labels say what the node is. */
export interface PodRegistrationSettings {
  readonly connection: KubernetesConnection;
  readonly pod: string;
  /** The active node replaces the pods of a changed StatefulSet, its own last. */
  readonly replacesPods: boolean;
}

/** @throws ConfigError for what neither the file nor the pod says */
export function kubernetesSettings(config: KubernetesConfig, env: Environment): KubernetesSettings {
  const requestMsMax = config.requestTimeoutSeconds * 1000;
  return { ...connectionOf(config, env, 'storage "kubernetes"', requestMsMax), path: config.path };
}

/** The same for `service_registration`. @throws ConfigError */
export function podRegistrationSettings(config: PodRegistration, env: Environment): PodRegistrationSettings {
  const what = 'service_registration "kubernetes"';
  const pod = env['VAULT_K8S_POD_NAME'] || config.podName || env['HOSTNAME'];
  if (!pod) throw lacking(config, `${what}: expected pod_name, or VAULT_K8S_POD_NAME in the environment`);
  const connection = connectionOf(config, env, what, REGISTRATION_MS_MAX);
  return { connection, pod, replacesPods: config.replacesPods };
}

function connectionOf(
  config: KubernetesAccess,
  env: Environment,
  what: string,
  requestMsMax: number,
): KubernetesConnection {
  const url = config.address ?? ownClusterUrl(env);
  if (url === '')
    throw lacking(config, `${what}: not running in a pod (${missingVariables(env).join(', ')}): expected address`);
  const text = (name: string, path: string): string => textOf(config.at, `${what}: ${name}`, path).trim();
  const { tokenFile = join(POD_FILES, 'token'), caFile = join(POD_FILES, 'ca.crt') } = config;
  const namespace = config.namespace ?? (env['VAULT_K8S_NAMESPACE'] || text('namespace', join(POD_FILES, 'namespace')));
  const access = { url, token: () => text('token_file', tokenFile), caPem: () => text('tls_ca_file', caFile) };
  // What is missing is said at the start.
  access.token();
  access.caPem();
  return { namespace, requestMsMax, connect: (...rest) => new NodeConnection(access, ...rest) };
}

const lacking = ({ at }: KubernetesAccess, text: string): ConfigError => new ConfigError(at.file, at.position, text);
