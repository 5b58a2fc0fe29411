import { setTimeout as pause } from 'node:timers/promises';
import { ApiClient, ApiError } from '@coffer/api-client';
import { systemClock, visibleText } from '@coffer/kernel';
import type { Command, CommandContext } from '../../command.ts';
import { CommandError, withErrorPrefix } from '../../command-error.ts';
import { UsageError } from '../../flags.ts';
import { confirm } from './import-confirm.ts';
import { LOST_WRITES, exitCodeOf, readReport, reportText, titleOf } from './lost-writes.ts';
import type { LostObject, LostWritesReport } from './lost-writes.ts';
import { readStatus } from './replication-status.ts';

const TIMEOUT_MS = 60_000;
const POLL_MS = 20;
/** A report lists 100 revocations for each object. Their holder may keep creating more. */
const ROUNDS_MAX = 100;

interface Sites {
  /** Has the report. */
  readonly former: ApiClient;
  readonly primary: ApiClient;
  readonly timeoutMs: number;
}

interface Outcome {
  readonly repeated: { readonly id: string; readonly unlock_key?: unknown }[];
  readonly failed: { readonly id: string; readonly error: string }[];
}

/** The report is judged by the former primary's copy, which must have all that the primary has now. */
async function caughtUp({ former, primary, timeoutMs }: Sites): Promise<void> {
  const [from, to] = [former.settings.address, primary.settings.address];
  const head = await readStatus(primary);
  if (head.mode !== 'primary') throw new CommandError(`${to} is not a DR primary.`);
  for (const endMs = systemClock.monotonicMs() + timeoutMs; systemClock.monotonicMs() < endMs; await pause(POLL_MS)) {
    const copy = await readStatus(former);
    if (copy.cluster_id !== head.cluster_id)
      throw new CommandError(`${from} and ${to} do not replicate to each other.`);
    if (copy.site_id === head.site_id) return;
    if (copy.mode === 'primary') throw new CommandError(`${from} and ${to} are both primaries.`);
    const follows = copy.state === 'stream-wals' && copy.primaries?.some(({ node_id: id }) => id === head.site_id);
    if (follows && Number(copy.last_remote_wal) >= Number(head.last_wal)) return;
  }
  throw new CommandError(`${from} has not caught up with ${to}. "operator replication status" there shows the reason.`);
}

/** Revocations, then deletions, then what would block those: mounts, and locks from the innermost namespace out. */
function inOrder(objects: readonly LostObject[]): readonly LostObject[] {
  const step = ({ change }: LostObject): number => ['revoked', 'deleted', 'disabled', 'locked'].indexOf(change);
  return objects.toSorted((one, other) => step(one) - step(other) || other.namespace.length - one.namespace.length);
}

async function readAgain(sites: Sites, { id }: LostObject): Promise<LostObject | undefined> {
  await caughtUp(sites);
  const reading = sites.former.send({ method: 'GET', path: `${LOST_WRITES}/${id}` });
  return (await withErrorPrefix('Error reading the report', reading))?.data as LostObject | undefined;
}

async function repeat({ print }: CommandContext, sites: Sites, listed: LostObject, outcome: Outcome): Promise<void> {
  // A name may stand for another object by now. An accessor or a serial number cannot.
  const object = listed.change === 'revoked' ? listed : await readAgain(sites, listed);
  if (!object?.request) return;
  const { id, namespace, request } = object;
  try {
    const response = await sites.primary.send({ ...request, path: namespace + request.path });
    if (response?.wrap_info) {
      outcome.failed.push({ id, error: 'a control group must approve this request: send it yourself' });
      return;
    }
    const unlockKey = response?.data?.unlock_key;
    outcome.repeated.push({ id, ...(unlockKey !== undefined && { unlock_key: unlockKey }) });
    // At once: a later failure must not lose the key.
    print.error(`Repeated: ${titleOf(object)}${typeof unlockKey === 'string' ? `. Unlock key: ${unlockKey}` : ''}`);
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    outcome.failed.push({ id, error: error.message });
  }
}

function sitesOf({ client: { settings }, args: [address = ''], flags }: CommandContext): Sites {
  if (!/^https?:\/\//i.test(address) || !URL.canParse(address))
    throw new UsageError(`"${address}" is not an API address such as https://dr.example.com:8200`);
  for (const flag of ['output-curl-string', 'output-policy'])
    if (flags.bool(flag)) throw new UsageError(`-${flag} is not supported: this command sends several requests`);
  const timeoutMs = flags.has('timeout') ? Number(flags.duration('timeout')) / 1e6 : TIMEOUT_MS;
  if (timeoutMs <= 0) throw new UsageError('-timeout must be positive');
  const shared = { ...settings, namespace: undefined, wrapTtl: undefined };
  return { former: new ApiClient(shared), primary: new ApiClient({ ...shared, address }), timeoutMs };
}

/** A token that revokes itself could not send the other requests. */
async function checkToken({ primary }: Sites, pending: readonly LostObject[], outcome: string): Promise<void> {
  const own = await withErrorPrefix(
    `${outcome}. Error checking the token`,
    primary.send({ method: 'GET', path: 'auth/token/lookup-self' }),
  );
  if (pending.some(({ name, request }) => (request?.body?.accessor ?? name) === own?.data?.accessor))
    throw new CommandError(`${outcome}: this token is one of those to revoke. Use one that does not descend from it.`);
}

/** The requests of a report that are not in `sent`, to which they are added. */
function takePending({ objects }: LostWritesReport, sent: Set<string>): readonly LostObject[] {
  const derived = objects.flatMap((object) =>
    (object.revocations ?? []).map((request) => ({
      ...object,
      change: 'revoked',
      type: `credential from the ${object.type}`,
      namespace: '',
      mount: object.namespace + object.mount,
      request,
    })),
  );
  return inOrder([...objects, ...derived]).filter(({ namespace, request }) => {
    const key = JSON.stringify([namespace, request]);
    return request && !sent.has(key) && sent.add(key);
  });
}

async function run(context: CommandContext): Promise<number> {
  const { print } = context;
  const sites = sitesOf(context);
  await caughtUp(sites);
  const outcome: Outcome = { repeated: [], failed: [] };
  const sent = new Set<string>();
  let report = await readReport(sites.former);
  for (let round = 0; round < ROUNDS_MAX; round++) {
    const pending = takePending(report, sent);
    if (pending.length === 0) break;
    await checkToken(sites, pending, round === 0 ? 'Nothing was changed' : 'Stopped');
    const action = `send ${String(pending.length)} request(s) to ${sites.primary.settings.address}`;
    await confirm(context, action, `Do you want to ${action}?`, pending.map(titleOf).join('\n'));
    for (const object of pending)
      await withErrorPrefix('Stopped; run the command again', repeat(context, sites, object, outcome));
    await caughtUp(sites);
    report = await readReport(sites.former);
  }
  // A request also fails if an earlier one has done its work, as with the child of a revoked token.
  const isDone = ({ status, revocations }: LostObject): boolean => status === 'resolved' || revocations?.length === 0;
  const unresolved = new Set(report.objects.filter((object) => !isDone(object)).map(({ id }) => id));
  const failed = outcome.failed.filter(({ id }) => unresolved.has(id));
  for (const { id, error } of failed) print.error(`Failed: ${id}: ${visibleText(error.replace(/\s+/g, ' '))}`);
  if (!print.value({ ...report, repeated: outcome.repeated, failed })) print.line(reportText(report));
  return exitCodeOf(report);
}

export const repeatRevocationsCommand: Command = {
  name: 'operator replication repeat-revocations',
  synopsis: 'Repeats on the new primary the revocations that a DR failover lost',
  usage: '[options] PRIMARY_ADDRESS',
  help:
    'Reads the lost writes of the former primary at -address, and sends each lost revocation to the primary as an ' +
    'ordinary request, and then revokes the tokens and leases that this access has obtained there. ' +
    'It skips objects that the primary has changed since, and is safe to run again. The token and ' +
    'TLS options are used for both clusters. Exits with 2 if the report is incomplete, or anything but lost data ' +
    'remains to be handled.\n\n' +
    '    $ vault operator replication repeat-revocations https://dr.example.com:8200',
  http: true,
  output: 'format',
  flags: [
    {
      name: 'timeout',
      kind: 'duration',
      help: 'How long to wait for the former primary to catch up. The default is 60s.',
    },
    { name: 'yes', kind: 'bool', help: 'Do not ask for confirmation.' },
  ],
  arguments: { min: 1, max: 1 },
  run,
};
