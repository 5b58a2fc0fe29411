import { hostname } from 'node:os';
import { answerLimits } from '@coffer/api-client';
import type { ClientSettings } from '@coffer/api-client';
import { systemClock, systemRandom } from '@coffer/kernel';
import { clusterAccess } from '@coffer/kubernetes-api/cluster-access';
import { COFFER_VERSION, serveHealth } from '@coffer/server/daemon';
import type { Program, ProgramSettings } from '@coffer/server/daemon';
import { AccountTokens, WorkloadSessions } from '@coffer/workload-access';
import { Cluster } from './cluster/cluster.ts';
import { Events } from './cluster/events.ts';
import { Leadership } from './cluster/leadership.ts';
import { ResourceWatch } from './cluster/resource-watch.ts';
import { WorkLoop } from './cluster/work-loop.ts';
import { Subscriptions } from './synced-secret/subscriptions.ts';
import { SYNCED_SECRET } from './synced-secret/synced-secret.ts';
import { SyncedSecrets } from './synced-secret/synced-secrets.ts';
import { VAULT_SERVICE } from './vault-service/vault-service.ts';
import { VaultServices } from './vault-service/vault-services.ts';

const SESSIONS_MAX = 10_000;
const TIMEOUT_MS = 30_000;

const SETTINGS = {
  namespace: { help: 'Watch only this namespace.', variables: ['WATCH_NAMESPACE'] },
  image: {
    help: 'Coffer image to use for resources that specify a Vault image.',
    default: `localhost/coffer:${COFFER_VERSION}`,
    variables: ['COFFER_IMAGE'],
  },
  'lease-namespace': {
    help: 'Namespace of the leader election lease.',
    default: 'default',
    variables: ['POD_NAMESPACE'],
  },
  'health-addr': { help: 'host:port of /health/ready.', default: ':8080' },
  'vault-addr': {
    help: 'Default server address for SyncedSecrets.',
    default: 'http://vault.vault:8200',
    variables: ['COFFER_ADDR', 'VAULT_ADDR'],
  },
  'vault-ca-cert': { help: 'CA certificate file to verify that server.', variables: ['COFFER_CACERT', 'VAULT_CACERT'] },
} satisfies ProgramSettings<string>;

/** Runs clusters of Coffer in Kubernetes, and keeps Secrets in step with secrets. */
export const operator: Program<keyof typeof SETTINGS> = {
  name: 'coffer-operator',
  purpose: 'Runs Coffer clusters in Kubernetes, and syncs secrets into Kubernetes Secrets.',
  settings: SETTINGS,
  async start(settings, { log }) {
    const clock = systemClock;
    const cluster = new Cluster(clusterAccess());
    const place = { namespace: settings['lease-namespace'], name: 'coffer-operator' };
    const identity = `${hostname()}_${systemRandom.uuid()}`;
    const leadership = new Leadership(cluster, place, identity, clock, log);
    const stopHealth = await serveHealth(settings['health-addr'], '/health/ready', () => true);
    const events = new Events(cluster, clock, log);
    const [, repository, tag] = /^(.+):([^:/]+)$/.exec(settings.image) ?? [];
    if (repository === undefined || tag === undefined)
      throw new Error(`-image: expected NAME:VERSION, got "${settings.image}"`);
    const services = new VaultServices({
      cluster,
      events,
      image: { repository, tag },
      clock,
      random: systemRandom,
      log: log.named('vaultservice'),
    });
    const sessions = new WorkloadSessions(new AccountTokens(cluster.config), SESSIONS_MAX);
    const syncing: WorkLoop = new WorkLoop((at) => secrets.look(at), clock, log);
    const subscriptions = new Subscriptions(sessions, (at) => syncing.changed(at), clock, log);
    const secrets = new SyncedSecrets({
      cluster,
      events,
      sessions,
      subscriptions,
      server: serverOf(settings['vault-addr'], settings['vault-ca-cert']),
      clock,
      log: log.named('syncedsecret'),
    });
    const works = [
      { kind: VAULT_SERVICE, loop: new WorkLoop((at) => services.look(at), clock, log) },
      { kind: SYNCED_SECRET, loop: syncing },
    ];
    const watches = works.map(
      ({ kind, loop }) => new ResourceWatch(cluster, kind, settings.namespace, (at) => loop.changed(at), clock, log),
    );
    const lead = async (): Promise<void> => {
      await leadership.win();
      for (const watch of watches) void watch.start();
      await leadership.keep();
    };
    return {
      ended: lead(),
      async stop() {
        for (const watch of watches) await watch.stop();
        for (const { loop } of works) await loop.stop();
        subscriptions.stop();
        await leadership.release();
        await stopHealth();
      },
    };
  },
};

const serverOf = (address: string, caCertFile: string): ClientSettings => ({
  address,
  caCertFile: caCertFile || undefined,
  skipVerify: false,
  timeoutMs: TIMEOUT_MS,
  ...answerLimits(),
  retriesMax: 1,
});
