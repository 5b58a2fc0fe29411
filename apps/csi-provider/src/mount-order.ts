import type { ClientSettings } from '@coffer/api-client';
import { parseTruth } from '@coffer/kernel';
import { AccessFailure } from '@coffer/workload-access';
import type { Workload, WorkloadLogin } from '@coffer/workload-access';
import type { MountRequest } from './provider-service.ts';
import { readObjects } from './secret-object.ts';
import type { SecretObject } from './secret-object.ts';

export interface MountOrder {
  readonly login: WorkloadLogin;
  readonly objects: readonly SecretObject[];
  /** Of files that name none of their own. */
  readonly mode: number;
  /** The pod's token for the audience, where the driver sends tokens (`tokenRequests` of its CSIDriver). Secret. */
  readonly podToken: string | undefined;
  /** Parameters and members that are not known. Vault's provider passes over them, so they refuse no class. */
  readonly unheeded: readonly string[];
}

/** What a SecretProviderClass need not say: the settings of this program. */
export interface ProviderDefaults {
  readonly mountPath: string;
  readonly server: ClientSettings;
}

type Parameters = Readonly<Record<string, string>>;

/** Of classes, and what the driver adds from the volume. */
const PARAMETERS = new Set([
  ...['roleName', 'audience', 'objects', 'vaultAuthMountPath', 'vaultKubernetesMountPath'],
  ...['vaultAddress', 'vaultNamespace', 'vaultCACertPath', 'vaultCADirectory', 'vaultSkipTLSVerify'],
  ...['vaultTLSServerName', 'vaultTLSClientCertPath', 'vaultTLSClientKeyPath', 'secretProviderClass'],
]);
const OF_KUBELET = 'csi.storage.k8s.io/';

/** For the driver's tokens, where neither the class nor the program names an audience. */
const USUAL_AUDIENCE = 'vault';

/** @throws AccessFailure that names the parameter */
export function readOrder(request: MountRequest, defaults: ProviderDefaults): MountOrder {
  const parameters = parsed(request.attributes, 'attributes') as Parameters;
  const mode = parsed(request.permission, 'permission');
  if (typeof mode !== 'number') throw new AccessFailure('mistake', 'permission: expected the mode of the files');
  const role = parameters.roleName ?? '';
  if (role === '') throw new AccessFailure('mistake', 'roleName: expected the role that pods log in with, got none');
  const { vaultAuthMountPath, vaultKubernetesMountPath, audience = '' } = parameters;
  if (vaultAuthMountPath && vaultKubernetesMountPath)
    throw new AccessFailure(
      'mistake',
      'vaultAuthMountPath and vaultKubernetesMountPath: expected one of them, got both',
    );
  const mountPath = (vaultAuthMountPath || vaultKubernetesMountPath || defaults.mountPath).replace(/^\/+|\/+$/g, '');
  const login = {
    workload: workloadOf(parameters),
    role,
    mountPath,
    audience,
    server: serverOf(parameters, defaults.server),
  };
  const objects = readObjects(parameters.objects ?? '');
  return {
    login,
    objects,
    mode,
    podToken: tokenOf(parameters, audience || USUAL_AUDIENCE),
    unheeded: [
      ...Object.keys(parameters).filter((name) => !PARAMETERS.has(name) && !name.startsWith(OF_KUBELET)),
      ...objects.flatMap(({ unheeded = [] }, at) => unheeded.map((name) => `objects[${String(at)}].${name}`)),
    ],
  };
}

function parsed(text: string, name: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    // The text may hold tokens: it is not quoted.
    throw new AccessFailure('mistake', `${name}: expected JSON of the Secrets Store CSI driver`);
  }
}

const workloadOf = (parameters: Parameters): Workload => ({
  namespace: parameters['csi.storage.k8s.io/pod.namespace'] ?? '',
  serviceAccount: parameters['csi.storage.k8s.io/serviceAccount.name'] ?? '',
  pod: {
    name: parameters['csi.storage.k8s.io/pod.name'] ?? '',
    uid: parameters['csi.storage.k8s.io/pod.uid'] ?? '',
  },
});

function serverOf(parameters: Parameters, defaults: ClientSettings): ClientSettings {
  const { vaultAddress, vaultNamespace, vaultSkipTLSVerify = '' } = parameters;
  if (vaultAddress && !/^(https?|unix):\/\/./.test(vaultAddress))
    throw new AccessFailure(
      'mistake',
      `vaultAddress: expected http://host:port or https://host:port, got "${vaultAddress}"`,
    );
  const skipVerify = vaultSkipTLSVerify === '' ? defaults.skipVerify : parseTruth(vaultSkipTLSVerify);
  if (skipVerify === undefined)
    throw new AccessFailure('mistake', `vaultSkipTLSVerify: expected true or false, got "${vaultSkipTLSVerify}"`);
  const {
    vaultTLSClientCertPath: clientCertFile = defaults.clientCertFile,
    vaultTLSClientKeyPath: clientKeyFile = defaults.clientKeyFile,
  } = parameters;
  if (!clientCertFile !== !clientKeyFile)
    throw new AccessFailure('mistake', 'vaultTLSClientCertPath and vaultTLSClientKeyPath: expected both, got one');
  const authority = parameters.vaultCACertPath || parameters.vaultCADirectory;
  return {
    ...defaults,
    ...(vaultAddress && { address: vaultAddress }),
    ...(vaultNamespace && { namespace: `${vaultNamespace.replace(/^\/+|\/+$/g, '')}/` }),
    ...(authority && { caCertFile: parameters.vaultCACertPath, caPath: parameters.vaultCADirectory }),
    ...(parameters.vaultTLSServerName && { tlsServerName: parameters.vaultTLSServerName }),
    clientCertFile,
    clientKeyFile,
    skipVerify,
  };
}

/** The driver sends `{"<audience>": {"token": "…", "expirationTimestamp": "…"}}`. */
function tokenOf(parameters: Parameters, audience: string): string | undefined {
  const text = parameters['csi.storage.k8s.io/serviceAccount.tokens'];
  if (!text) return undefined;
  const tokens = new Map(
    Object.entries(parsed(text, 'csi.storage.k8s.io/serviceAccount.tokens') as Record<string, { token?: string }>),
  );
  return tokens.get(audience)?.token;
}
