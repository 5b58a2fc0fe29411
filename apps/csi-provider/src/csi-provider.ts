import { readFileSync } from 'node:fs';
import { answerLimits } from '@coffer/api-client';
import type { ClientSettings } from '@coffer/api-client';
import { systemRandom } from '@coffer/kernel';
import { clusterAccess } from '@coffer/kubernetes-api/cluster-access';
import { COFFER_VERSION, SettingError, keepFilesPrivate, serveHealth } from '@coffer/server/daemon';
import type { Program, ProgramContext, ProgramSettings } from '@coffer/server/daemon';
import { serveSocket } from '@coffer/grpc-socket';
import { AccountTokens, WorkloadSessions } from '@coffer/workload-access';
import type { KubeConfig } from '@kubernetes/client-node';
import { MountHandler } from './mount-handler.ts';
import { PROVIDER_SERVICE } from './provider-service.ts';
import type { ProviderMethods } from './provider-service.ts';
import { VersionKey } from './version-key.ts';

const NAMESPACE_FILE = '/var/run/secrets/kubernetes.io/serviceaccount/namespace';
/**
 * The driver asks three times where a server does not answer, within the two minutes that a kubelet waits. With more
 * attempts of our own nobody would hear why a pod does not start.
 */
const TIMEOUT_MS = 30_000;
const RETRIES_MAX = 0;

/** Named as those of Vault's provider, whose charts set them. */
const SETTINGS = {
  endpoint: {
    help: 'Path of the socket that the driver connects to. Its base name is the provider name in a SecretProviderClass.',
    default: '/provider/vault.sock',
  },
  'health-addr': { help: 'host:port of /health/ready.', default: ':8080' },
  'hmac-secret-name': {
    help: 'Name of the Secret that holds the HMAC key for secret versions.',
    default: 'vault-csi-provider-hmac-key',
  },
  'cache-size': { help: 'Maximum number of cached tokens: one per pod and SecretProviderClass.', default: '1000' },
  'vault-addr': {
    help: 'Default server address.',
    default: 'https://127.0.0.1:8200',
    variables: ['COFFER_ADDR', 'VAULT_ADDR'],
  },
  'vault-mount': { help: 'Default mount path of the auth method that pods log in with.', default: 'kubernetes' },
  'vault-namespace': {
    help: 'Default Coffer namespace.',
    variables: ['COFFER_NAMESPACE', 'VAULT_NAMESPACE'],
  },
  'vault-tls-ca-cert': {
    help: 'CA certificate file to verify the server.',
    variables: ['COFFER_CACERT', 'VAULT_CACERT'],
  },
  'vault-tls-ca-directory': {
    help: 'Directory of CA certificate files to verify the server.',
    variables: ['COFFER_CAPATH', 'VAULT_CAPATH'],
  },
  'vault-tls-server-name': {
    help: "Server name to verify in the server's certificate.",
    variables: ['COFFER_TLS_SERVER_NAME', 'VAULT_TLS_SERVER_NAME'],
  },
  'vault-tls-client-cert': {
    help: 'Client certificate file.',
    variables: ['COFFER_CLIENT_CERT', 'VAULT_CLIENT_CERT'],
  },
  'vault-tls-client-key': { help: 'Client key file.', variables: ['COFFER_CLIENT_KEY', 'VAULT_CLIENT_KEY'] },
  'vault-tls-skip-verify': {
    help: "Do not verify the server's certificate.",
    variables: ['COFFER_SKIP_VERIFY', 'VAULT_SKIP_VERIFY'],
    isSwitch: true,
  },
} satisfies ProgramSettings<string>;

type Settings = Readonly<Record<keyof typeof SETTINGS, string>>;

/** Gives the secrets of Coffer to the Secrets Store CSI driver, which mounts them into pods. */
export const csiProvider: Program<keyof typeof SETTINGS> = {
  name: 'coffer-csi-provider',
  purpose: 'Provides Coffer secrets to the Secrets Store CSI driver, which mounts them into pods.',
  settings: SETTINGS,
  async start(settings, { log }) {
    // The socket gives the secrets of every pod: it is closed to other users.
    keepFilesPrivate();
    const tokensMax = Number(settings['cache-size']);
    if (!Number.isInteger(tokensMax) || tokensMax < 1)
      throw new SettingError(`-cache-size: expected a whole number above 0, got "${settings['cache-size']}"`);
    const config = clusterOf(log);
    const namespace = ownNamespace(config);
    const place = config && namespace ? { config, namespace, name: settings['hmac-secret-name'] } : undefined;
    const handler = new MountHandler(
      { mountPath: settings['vault-mount'], server: serverOf(settings) },
      new WorkloadSessions(new AccountTokens(config), tokensMax),
      new VersionKey(place, systemRandom, log),
      log,
    );
    const methods: ProviderMethods = {
      Version: (_, answer) =>
        answer(null, { version: 'v1alpha1', runtimeName: 'coffer-csi-provider', runtimeVersion: COFFER_VERSION }),
      Mount: ({ request }, answer) => void handler.mount(request, answer),
    };
    const socket = await serveSocket(settings.endpoint, {}, PROVIDER_SERVICE, methods);
    const stopHealth = await serveHealth(settings['health-addr'], '/health/ready', () => true);
    log.info('listening for the CSI driver', { endpoint: settings.endpoint });
    return {
      async stop() {
        await socket.close();
        await stopHealth();
      },
    };
  },
};

/** Drivers that send tokens of pods need no API server behind this program. */
function clusterOf(log: ProgramContext['log']): KubeConfig | undefined {
  try {
    return clusterAccess();
  } catch (error) {
    log.warn('no access to the Kubernetes API: the CSI driver must send the service account tokens of pods', { error });
    return undefined;
  }
}

function ownNamespace(config: KubeConfig | undefined): string | undefined {
  try {
    return readFileSync(NAMESPACE_FILE, 'utf8').trim();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    const context = config?.getContextObject(config.getCurrentContext());
    return config && (context?.namespace ?? 'default');
  }
}

const serverOf = (settings: Settings): ClientSettings => ({
  address: settings['vault-addr'],
  namespace: settings['vault-namespace'] === '' ? undefined : `${settings['vault-namespace'].replace(/\/+$/, '')}/`,
  caCertFile: settings['vault-tls-ca-cert'] || undefined,
  caPath: settings['vault-tls-ca-directory'] || undefined,
  clientCertFile: settings['vault-tls-client-cert'] || undefined,
  clientKeyFile: settings['vault-tls-client-key'] || undefined,
  tlsServerName: settings['vault-tls-server-name'] || undefined,
  skipVerify: settings['vault-tls-skip-verify'] === 'true',
  timeoutMs: TIMEOUT_MS,
  ...answerLimits(),
  retriesMax: RETRIES_MAX,
});
