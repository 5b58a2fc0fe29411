import type { V1PodSecurityContext, V1ResourceRequirements } from '@kubernetes/client-node';
import { compareVersions, isVersion } from '@coffer/kernel';
import type { PodOptions, VaultServiceSpec } from './vault-service.ts';

/** A resource that cannot be followed. What runs stays as it is. */
export class PlanError extends Error {
  override readonly name = 'PlanError';
  /** One word, for programs. */
  readonly reason: string;

  constructor(reason: string, message: string) {
    super(message);
    this.reason = reason;
  }
}

/** Where a cluster keeps its data. */
export type PlannedStorage =
  | { readonly kind: 'raft'; readonly size: string; readonly storageClassName: string | undefined }
  | { readonly kind: 'consul'; readonly address: string; readonly path: string; readonly scheme: string };

/** What a VaultService asks for, with all that it leaves out. */
export interface Plan {
  readonly nodes: number;
  readonly image: string;
  readonly resources: V1ResourceRequirements;
  readonly securityContext: V1PodSecurityContext;
  readonly pod: PodOptions;
  readonly tls: { readonly serverSecret: string; readonly clientSecret: string | undefined } | undefined;
  readonly storage: PlannedStorage;
  readonly configMapName: string | undefined;
  readonly backup: VaultServiceSpec['backup'];
}

/** Coffer's image, for resources that name one of Vault's. */
export interface OwnImage {
  readonly repository: string;
  readonly tag: string;
}

/** Images of Vault: what they are wanted for, ours does. */
const VAULTS_IMAGES = ['vault', 'hashicorp/vault', 'docker.io/hashicorp/vault', 'quay.io/coreos/vault'];
/** The newest version of Vault whose API ours serves. */
const VAULT_VERSION_MAX = '1.21.999';
/** The user `nobody`. */
const NOBODY = 65534;
/** What a namespace lets in that enforces the standard `restricted` of Kubernetes. */
const RESTRICTED = { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } };

/**
 * @param assignsIds whether the cluster gives pods their user and group, and rejects others, as OpenShift does
 * @throws PlanError
 */
export function readPlan(spec: VaultServiceSpec, own: OwnImage, assignsIds = false): Plan {
  const { nodes = 1, pod = {}, TLS, configMapName, backup } = spec;
  const { vault, ...resources } = pod.resources ?? {};
  const { serverSecret, clientSecret } = TLS?.static ?? {};
  if (TLS && !serverSecret)
    throw new PlanError('TLSIncomplete', 'spec.TLS.static.serverSecret: expected the name of a Secret');
  const storage = storageOf(spec);
  if (backup && storage.kind !== 'raft')
    throw new PlanError('BackupUnavailable', 'spec.backup: not supported with Consul storage: back up Consul instead');
  return {
    nodes,
    image: imageOf(spec, own),
    resources: vault ?? resources,
    securityContext: {
      ...RESTRICTED,
      ...(assignsIds ? {} : { runAsUser: NOBODY, fsGroup: NOBODY }),
      ...pod.securityContext,
    },
    pod,
    tls: serverSecret ? { serverSecret, clientSecret } : undefined,
    storage,
    configMapName,
    backup,
  };
}

function storageOf({ backend, storage }: VaultServiceSpec): PlannedStorage {
  const { consul } = backend ?? {};
  if (!consul) return { kind: 'raft', size: storage?.size ?? '10Gi', storageClassName: storage?.storageClassName };
  return {
    kind: 'consul',
    address: consul.address ?? '127.0.0.1:8500',
    path: consul.path ?? 'vault/',
    scheme: consul.scheme ?? 'http',
  };
}

function imageOf({ baseImage = 'vault', version = '' }: VaultServiceSpec, own: OwnImage): string {
  // Versions of the archived operator had a number of their own behind them: 0.9.1-0.
  if (version !== '' && !isVersion(version))
    throw new PlanError('VersionUnknown', `spec.version: expected a version such as 1.15.0, got "${version}"`);
  if (!VAULTS_IMAGES.includes(baseImage)) return `${baseImage}:${version || own.tag}`;
  if (compareVersions(version || '0', VAULT_VERSION_MAX) > 0)
    throw new PlanError(
      'VersionUnknown',
      `spec.version: Coffer ${own.tag} serves the API of Vault up to 1.21, got "${version}"; for other versions, set spec.baseImage to a Coffer image`,
    );
  return `${own.repository}:${own.tag}`;
}

/**
 * The newest version that has had the data. One that was only asked for has not: its image may not exist.
 *
 * @param before the one that was known until now
 * @param images of the nodes that answer
 * @returns '' where none has run
 */
export const newestVersion = (before: string, images: readonly string[]): string =>
  [before, ...images.map(tagOf)].filter(isVersion).sort(compareVersions).at(-1) ?? '';

/**
 * @param from of `newestVersion`
 * @throws PlanError where an older program would have to read what a newer one wrote
 */
export function checkUpgrade(from: string, wanted: string): void {
  const to = tagOf(wanted);
  if (isVersion(from) && isVersion(to) && compareVersions(to, from) < 0)
    throw new PlanError(
      'DowngradeRefused',
      `spec.version: cannot downgrade from ${from} to ${to}: restore a pre-upgrade snapshot into a new cluster instead`,
    );
}

const tagOf = (image: string): string => /:([^:/]+)$/.exec(image)?.[1] ?? '';
