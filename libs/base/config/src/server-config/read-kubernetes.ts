import { optional } from './read-listener.ts';
import type { BlockReader } from './reader.ts';
import type { ConfigPlace, KubernetesAccess, KubernetesConfig, PodRegistration } from './server-config.ts';

/** A name of Kubernetes (RFC 1123). */
const NAME = /^[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?$/;

/** `storage "kubernetes" { … }`. Several nodes share it without being told: Kubernetes starts more than one. */
export function readKubernetes(reader: BlockReader, at: ConfigPlace): KubernetesConfig {
  return {
    kind: 'kubernetes',
    ...readAccess(reader, at),
    path: reader.text('path') || 'coffer',
    haEnabled: reader.bool('ha_enabled') ?? true,
    requestTimeoutSeconds: reader.duration('request_timeout') || 5,
  };
}

/** `service_registration "kubernetes" { … }`. @throws ConfigError */
export function readPodRegistration(reader: BlockReader, at: ConfigPlace): PodRegistration {
  return {
    ...readAccess(reader, at),
    ...optional('podName', readName(reader, 'pod_name')),
    replacesPods: reader.bool('replaces_pods') ?? false,
  };
}

/** What is left out, a pod knows. */
function readAccess(reader: BlockReader, at: ConfigPlace): KubernetesAccess {
  const address = reader.text('address');
  if (address !== undefined && !/^https?:\/\/[^/\s?#@]+\/?$/.test(address))
    throw reader.error(
      reader.position('address'),
      'address: expected the URL of the API server, such as "https://10.0.0.1:6443"',
    );
  return {
    at,
    ...optional('namespace', readName(reader, 'namespace')),
    ...optional('address', address),
    ...optional('tokenFile', reader.text('token_file')),
    ...optional('caFile', reader.text('tls_ca_file')),
  };
}

function readName(reader: BlockReader, name: string): string | undefined {
  const text = reader.text(name) || undefined;
  if (text !== undefined && !NAME.test(text))
    throw reader.error(reader.position(name), `${name}: expected a Kubernetes name: lower-case letters, digits, "-"`);
  return text;
}
