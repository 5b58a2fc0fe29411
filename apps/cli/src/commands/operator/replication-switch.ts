import type { Data } from '@coffer/api-types';
import { setTimeout as pause } from 'node:timers/promises';
import { ApiClient } from '@coffer/api-client';
import { systemClock } from '@coffer/kernel';
import type { Command, CommandContext } from '../../command.ts';
import { CommandError, failure, withErrorPrefix } from '../../command-error.ts';
import { UsageError } from '../../flags.ts';
import { confirm } from './import-confirm.ts';
import { DR, readStatus } from './replication-status.ts';
import type { ReplicationStatus } from './replication-status.ts';

const DEMOTE = `${DR}/primary/demote`;
const PROMOTE = `${DR}/secondary/promote`;
const TIMEOUT_MS = 30_000;
const POLL_MS = 100;

interface Site {
  readonly client: ApiClient;
  readonly address: string;
  readonly status: ReplicationStatus;
}

async function siteAt({ client: { settings } }: CommandContext, address: string): Promise<Site> {
  const client = new ApiClient({ ...settings, address, namespace: undefined, wrapTtl: undefined });
  return { client, address, status: await readStatus(client) };
}

const unchanged = (reason: string): CommandError => new CommandError(`Nothing was changed: ${reason}`);

const follows = ({ primaries }: ReplicationStatus, { status }: Site): boolean =>
  primaries?.[0]?.node_id === status.site_id;

/** @throws CommandError unless `to` can take over from `from`, or has done so */
function checkRoles(from: Site, to: Site): void {
  for (const { address, status } of [from, to])
    if (status.mode === 'disabled') throw unchanged(`DR replication is not enabled on ${address}`);
  if (from.status.cluster_id !== to.status.cluster_id)
    throw unchanged(`${from.address} and ${to.address} do not replicate to each other`);
  for (const { address, status } of [from, to]) {
    if (status.conflicting_primaries?.length)
      throw unchanged(`${address} is in conflict with another primary. See "operator replication status" there`);
    if (status.diverged === true)
      throw unchanged(`${address} is fenced or has diverged. Write sys/replication/recover there to replace its data`);
  }
  if (to.status.mode === 'primary') {
    if (from.status.mode === 'primary')
      throw unchanged(`${to.address} is a primary, too. Give the address of a secondary`);
    return;
  }
  if (from.status.mode === 'secondary' && from.status.demoted !== true)
    throw unchanged(`${from.address} is a secondary. Set -address or VAULT_ADDR to the primary`);
  if (to.status.demoted === true && from.status.demoted === true)
    throw unchanged(`${to.address} is the demoted primary. Give the address of a secondary`);
  if (to.status.ready_to_promote !== true)
    throw unchanged(`${to.address} is not ready to be promoted: ${(to.status.not_ready_reasons ?? []).join('; ')}`);
  if (to.status.connection_state !== 'ready') throw unchanged(`${to.address} is not connected to the primary`);
  if (!follows(to.status, from)) throw unchanged(`${to.address} replicates from another cluster than ${from.address}`);
}

/** A token that could demote and not promote would leave no primary. @throws CommandError */
async function checkToken({ client }: Site): Promise<void> {
  const paths = [DEMOTE, PROMOTE];
  const read = async (path: string, body?: object): Promise<Readonly<Record<string, unknown>>> => {
    const request = client.send({ method: body ? 'POST' : 'GET', path, body });
    return (await withErrorPrefix('Nothing was changed. Error checking the token', request))?.data ?? {};
  };
  const granted = await read('sys/capabilities-self', { paths });
  for (const path of paths)
    if (!((granted[path] ?? []) as readonly string[]).some((each) => each === 'update' || each === 'root'))
      throw unchanged(`the token needs the update capability on ${path}`);
  if (Number((await read('auth/token/lookup-self')).num_uses ?? 0) !== 0)
    throw unchanged('a secondary does not accept a token with a use limit');
}

const nextSteps = (from: Site, to: Site): string =>
  `Check "operator replication status" on both clusters. If neither is a primary, run this command again to promote ` +
  `${to.address}, or write ${PROMOTE} on ${from.address} to go back.`;

/** Demotes the primary, and promotes it again unless the secondary has all its writes. @throws CommandError */
async function handOver(from: Site, to: Site, timeoutMs: number): Promise<void> {
  const body = { timeout: `${String(Math.ceil(timeoutMs / 1000))}s` };
  const response = await from.client
    .send({ method: 'POST', path: DEMOTE, body, timeoutMsMin: timeoutMs + TIMEOUT_MS })
    .catch((error: unknown) => {
      throw failure(`${nextSteps(from, to)}\n\nError demoting ${from.address}`, error);
    });
  const confirmed =
    (response?.data as Data<'POST sys/replication/dr/primary/demote'> | undefined)?.acknowledged_by ?? [];
  if (confirmed.includes(to.status.secondary_id ?? '')) return;
  // With several secondaries, another one may have confirmed first.
  if (confirmed.length > 0 && (await reaches(to, timeoutMs, (status) => status.primary_demoted === true))) return;
  const late = `${to.address} did not confirm the last write in time`;
  await withErrorPrefix(
    `${late}. ${nextSteps(from, to)}\n\nError promoting ${from.address} again`,
    from.client.send({ method: 'POST', path: PROMOTE, body: {} }),
  );
  throw new CommandError(`${late}. ${from.address} is the primary again, with all of its writes.`);
}

/** Whether the status of a site passes the test in time. A site that does not respond has not passed yet. */
async function reaches(
  { client }: Site,
  timeoutMs: number,
  test: (status: ReplicationStatus) => boolean,
): Promise<boolean> {
  for (const endMs = systemClock.monotonicMs() + timeoutMs; systemClock.monotonicMs() < endMs; await pause(POLL_MS)) {
    try {
      if (test(await readStatus(client))) return true;
    } catch (error) {
      if (!(error instanceof CommandError)) throw error;
    }
  }
  return false;
}

async function run(context: CommandContext): Promise<number> {
  const { client, args, flags, print } = context;
  const address = args[0] ?? '';
  if (!/^https?:\/\//i.test(address) || !URL.canParse(address))
    throw new UsageError(`"${address}" is not an API address such as https://dr.example.com:8200`);
  for (const flag of ['output-curl-string', 'output-policy'])
    if (flags.bool(flag)) throw new UsageError(`-${flag} is not supported: this command sends several requests`);
  const timeoutMs = flags.has('timeout') ? Number(flags.duration('timeout')) / 1e6 : TIMEOUT_MS;
  if (timeoutMs <= 0) throw new UsageError('-timeout must be positive');
  const [from, to] = [await siteAt(context, client.settings.address), await siteAt(context, address)];
  checkRoles(from, to);
  if (to.status.mode === 'secondary') {
    if (from.status.mode === 'primary') await checkToken(from);
    await confirm(
      context,
      `make ${to.address} the primary`,
      `Make ${to.address} the primary in place of ${from.address}?`,
    );
    await handOver(from, to, timeoutMs);
    const promoted = await withErrorPrefix(
      `${nextSteps(from, to)}\n\nError promoting ${to.address}`,
      to.client.send({ method: 'POST', path: PROMOTE, body: {} }),
    );
    if (promoted?.data?.lossless !== true)
      throw new CommandError(
        `${to.address} is the primary: send clients there. But ${from.address} did not confirm the handover, so ` +
          'writes may be lost. Check "operator replication status" on both clusters.',
      );
  }
  print.line(`Success! ${to.address} is the primary. Send clients there.`);
  const isFollowing = (status: ReplicationStatus): boolean =>
    status.state === 'stream-wals' && status.demoted !== true && status.primary_demoted !== true && follows(status, to);
  if (!(await reaches(from, timeoutMs, isFollowing)))
    throw new CommandError(
      `${from.address} does not replicate from it yet. "operator replication status" there shows the reason.`,
    );
  print.line(`${from.address} is its secondary.`);
  return 0;
}

export const replicationSwitchCommand: Command = {
  name: 'operator replication switch',
  synopsis: 'Makes a DR secondary the primary, without losing a write',
  usage: '[options] SECONDARY_ADDRESS',
  help:
    'Demotes the primary at -address, waits until the secondary has its last write, and promotes the secondary. The ' +
    'former primary becomes a secondary. The token and TLS options are used for both clusters. If the command is ' +
    'interrupted, run it again.\n\n' +
    '    $ vault operator replication switch https://dr.example.com:8200',
  http: true,
  flags: [
    {
      name: 'timeout',
      kind: 'duration',
      help: 'How long to wait for the other cluster at each step. The default is 30s.',
    },
    { name: 'yes', kind: 'bool', help: 'Do not ask for confirmation.' },
  ],
  arguments: { min: 1, max: 1 },
  run,
};
