import { ApiClient, ApiError, ConnectionError } from '@coffer/api-client';
import type { Data } from '@coffer/api-types';
import { COFFER_VERSION, compareVersions } from '@coffer/kernel';
import type { UpgradeReport } from '@coffer/server/upgrade-check';
import { CommandError, failure } from '../../command-error.ts';
import type { Command } from '../../command.ts';
import { NEVER_HELD } from '../../held-requests.ts';
import type { Printer } from '../../output/printer.ts';
import { titledTable } from '../../output/table.ts';
import { changedObjectsText } from './changed-objects.ts';
import { checkDiskReserve, lacksSpace, printDiskReserve } from './disk-reserve-check.ts';
import { readRelease } from './release-advice.ts';
import type { ServerRelease } from './release-advice.ts';

const NODE_TIMEOUT_MS = 10_000;

function printChangedObjects(report: UpgradeReport, release: ServerRelease, print: Printer): void {
  if (report.changed_objects.length === 0) {
    if (report.complete) print.line(`No stored object was found whose meaning changes in ${COFFER_VERSION}.\n`);
    return;
  }
  print.line(
    release.isUpgraded
      ? `The meaning of these objects changed in ${COFFER_VERSION}, which this node already has. The exit code does not count them.`
      : `The meaning of these objects changes in ${COFFER_VERSION}. The exit code counts only those that need action.`,
  );
  print.line(`\n${changedObjectsText(report.changed_objects)}\n`);
}

function printUnknown({ unknown }: UpgradeReport, print: Printer): void {
  if (unknown.length === 0) return;
  const rows = unknown.map(({ path, error }) => [path, error]);
  print.line(`The check is incomplete. These paths could not be read:\n\n${titledTable(['Unknown', 'Error'], rows)}\n`);
}

/** As with a redirect, the token goes to an address that the cluster names, but never from TLS to plaintext. */
function nodeClient(probe: ApiClient, address = probe.settings.address): ApiClient {
  const { settings } = probe;
  if (address === settings.address && !settings.namespace) return probe;
  if (settings.address.startsWith('https:') && !address.startsWith('https:'))
    throw new ConnectionError(`${address} does not use TLS`);
  return new ApiClient({ ...settings, address, namespace: undefined, retriesMax: 0, timeoutMs: NODE_TIMEOUT_MS });
}

/** `operator upgrade check`. */
export const upgradeCheck: Command = {
  name: 'operator upgrade check',
  synopsis: 'Lists the stored objects whose meaning an upgrade changes',
  usage: '[options]',
  help: [
    "Run the new release's command against the cluster before you upgrade. It lists each stored object whose meaning changes, with a remedy. It reads the namespace and all below it, and changes nothing.",
    'With Raft storage, it asks each voter for its free space.',
    'The exit code is 1 if something could not be read. It is 2 if a change needs action, the server is too old for a rolling upgrade, or a voter falls below the disk reserve. Otherwise it is 0.',
    '    $ vault operator upgrade check',
  ].join('\n\n'),
  http: true,
  output: 'format',
  setupFailureCode: 1,
  arguments: { min: 0, max: 0 },
  async run({ probe, print }): Promise<number> {
    const { checkUpgrade } = await import('@coffer/server/upgrade-check');
    const { clusterRequests } = await import('./cluster-requests.ts');
    const report = await checkUpgrade(clusterRequests(probe), probe.settings.namespace ?? '');
    const release = await readRelease(nodeClient(probe));
    const disks = await checkDiskReserve((address) => nodeClient(probe, address));
    const complete = report.complete && !release.isUnknown;
    if (!print.value({ ...report, complete, needs_full_stop: release.isTooOld, disk_reserve: disks })) {
      printChangedObjects(report, release, print);
      printUnknown(report, print);
      print.line(release.advice ?? 'Clients were not checked: see the upgrade steps in the changelog.');
      printDiskReserve(disks, print);
    }
    if (!complete) return 1;
    const needsAction = !release.isUpgraded && report.changed_objects.some((object) => object.needs_action);
    return needsAction || release.isTooOld || disks.nodes.some(lacksSpace) ? 2 : 0;
  },
};

function upgradeFailure(what: string, error: unknown): never {
  if (error instanceof ApiError && error.isMissing)
    throw new CommandError(`${what}: expected the root namespace of a Coffer server`, 2);
  throw failure(what, error);
}

/** `operator upgrade status`. */
export const upgradeStatus: Command = {
  name: 'operator upgrade status',
  synopsis: 'Shows the data format, and whether the upgrade is finalized',
  usage: '[options]',
  help: 'Shows the data format in use, the nodes and secondaries that pin it, and those that are down or not upgraded yet.\n\n    $ vault operator upgrade status',
  http: true,
  output: 'format',
  arguments: { min: 0, max: 0 },
  async run({ client, print }): Promise<number> {
    const response = await client
      .send({ method: 'GET', path: 'sys/upgrade/status' })
      .catch((error: unknown) => upgradeFailure('Error reading the upgrade status', error));
    if (!response?.data) throw new CommandError('Error reading the upgrade status: the response has no data', 2);
    return print.value(response.data) ? 0 : print.secret(response);
  },
};

/** An active node that is not upgraded succeeds, but finalizes only its own format. @throws CommandError */
async function checkActiveRelease(probe: ApiClient, print: Printer): Promise<void> {
  const response = await probe
    .send({ method: 'GET', path: 'sys/ha-status', headers: NEVER_HELD })
    .catch((error: unknown) => {
      if (!(error instanceof ApiError || error instanceof ConnectionError)) throw error;
      print.error('WARNING! sys/ha-status could not be read, so it is unknown whether the active node is upgraded.');
    });
  const nodes = (response?.data?.nodes ?? []) as Data<'GET sys/ha-status'>['nodes'];
  const active = nodes.find((node) => node.active_node)?.version;
  if (active && nodes.some(({ version }) => compareVersions(version, active) > 0))
    throw new CommandError(
      `The upgrade is not finalized: the active node runs ${active}. Repeat this once the new release runs on all nodes.`,
    );
}

/** `operator upgrade finalize`. */
export const upgradeFinalize: Command = {
  name: 'operator upgrade finalize',
  synopsis: 'Raises the data format, after which the upgrade cannot be rolled back',
  usage: '[options]',
  help: 'Raises the data format that hold_data_format has pinned. Run it on the primary, while all nodes of all sites are up and upgraded. The previous release cannot start on the data afterwards. Requires sudo.\n\n    $ vault operator upgrade finalize',
  http: true,
  arguments: { min: 0, max: 0 },
  async run({ client, probe, print }): Promise<number> {
    await client
      .send({ method: 'PUT', path: 'sys/upgrade/finalize' })
      .catch((error: unknown) => upgradeFailure('Error finalizing the upgrade', error));
    await checkActiveRelease(probe, print);
    print.line('Success! The upgrade is finalized.');
    return 0;
  },
};
