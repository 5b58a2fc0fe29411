import { access, constants } from 'node:fs/promises';
import type { NodeCondition } from './conditions/node-subject.ts';
import { EXPIRY_NOTICE_MS, productionCheck } from './conditions/production-check.ts';

const DEFAULT_TTL_SECONDS_MAX = 86_400;

async function isWritable(directory: string): Promise<boolean> {
  try {
    await access(directory, constants.W_OK);
    return true;
  } catch (error) {
    if (['EACCES', 'EPERM', 'EROFS'].includes((error as NodeJS.ErrnoException).code ?? '')) return false;
    throw error;
  }
}

/** How the servers are configured and run. */
export const deploymentChecks: readonly NodeCondition[] = [
  productionCheck('production-mode', 'node', 'server-configuration', {
    title: 'No node is a dev server or keeps its data in memory',
    effect: 'The data is lost at a restart, or stored beside its unseal key.',
    remedy: 'Start the server without -dev, from a configuration with Raft or database storage.',
    detect: ({ node, parts }) => {
      if (parts.deployment.isDev) return [{ message: 'The node is a dev server.' }];
      return node.storageType === 'inmem' ? [{ message: 'The storage is in memory.' }] : [];
    },
  }),
  productionCheck('quorum', 'cluster', 'hosts', {
    title: 'The cluster survives the loss of a node',
    effect: 'One more failure stops the service.',
    remedy: 'Run at least three healthy Raft voters, or two unsealed nodes with database storage.',
    detect: ({ parts: { raft, cluster } }) => {
      const tolerance = raft ? raft.autopilotState()?.failureTolerance : (cluster?.standbys().length ?? 0);
      if (tolerance === undefined) throw new Error('autopilot has no state yet');
      return tolerance > 0 ? [] : [{ message: 'The failure tolerance is 0.' }];
    },
  }),
  productionCheck('tls', 'node', 'server-configuration', {
    title: 'Every TCP listener uses TLS',
    effect: 'Tokens and secrets cross the network in plaintext.',
    remedy: 'Replace tls_disable with tls_cert_file and tls_key_file, and restart the node.',
    detect: ({ parts }) =>
      parts.deployment.plaintextListeners.map((address) => ({ message: `The listener ${address} has no TLS.` })),
  }),
  productionCheck('listener-certificates', 'node', 'server-configuration', {
    title: 'No listener certificate expires within 30 days',
    effect: 'Clients cannot connect once it has expired.',
    remedy: 'Replace the files in tls_cert_file and tls_key_file.',
    detect: ({ parts: { certificates, clock } }) =>
      (certificates?.() ?? []).flatMap(({ labels, value: endSeconds }) => {
        const end = new Date(endSeconds * 1000);
        const message = `The certificate of ${String(labels.listener)} is valid until ${end.toISOString()}.`;
        return end.getTime() < clock.nowMs() + EXPIRY_NOTICE_MS ? [{ message }] : [];
      }),
  }),
  productionCheck('default-ttl', 'node', 'server-configuration', {
    title: 'The default TTL is at most 24 hours',
    effect: 'A leaked token or credential stays valid for that long.',
    remedy: 'Make sure that clients renew or log in again. Then set default_lease_ttl = "1h", and restart the node.',
    detect: ({ parts: { systemTtl } }) => {
      const seconds = Math.min(systemTtl.defaultSeconds, systemTtl.maxSeconds);
      const message = `The default TTL is ${String(Math.ceil(seconds / 3600))} hours.`;
      return seconds > DEFAULT_TTL_SECONDS_MAX ? [{ message }] : [];
    },
  }),
  productionCheck('sensitive-endpoints', 'node', 'server-configuration', {
    title: 'sys/raw is disabled, and administrative endpoints need a token',
    effect: "sys/raw bypasses the mounts' policies. Anyone can use or disrupt an unauthenticated endpoint.",
    remedy:
      "Remove raw_storage_endpoint, enable_unauthenticated_access, and the listeners' settings for " +
      'unauthenticated access. Restart the node.',
    detect: ({ parts }) => [
      ...(parts.rawStorageEndpoint ? [{ message: 'raw_storage_endpoint is set.' }] : []),
      ...parts.deployment.unauthenticatedAccess(),
    ],
  }),
  productionCheck('plugin-directory', 'node', 'server-configuration', {
    title: 'The server cannot write to a plugin directory',
    effect: 'Whoever can make the server write a file can install a program.',
    remedy: "Make the directory read-only for the server's user, or remove plugin_directory and restart the node.",
    detect: async ({ parts }) => {
      const directory = parts.externalPlugins?.directory;
      return directory && (await isWritable(directory)) ? [{ message: `${directory} is writable.` }] : [];
    },
  }),
  productionCheck('process-hardening', 'node', 'hosts', {
    title: 'Servers run unprivileged, without swap or core dumps',
    effect: 'Swap and core dumps put keys on disk. As root, a compromised server controls its host.',
    remedy: 'Run the server as its own user and without swap, as the systemd unit does. Unset COFFER_CORE_DUMPS.',
    detect: ({ parts }) => parts.deployment.processFindings(),
  }),
];
