import { ApiError, ConnectionError } from '@coffer/api-client';
import type { ApiClient, ApiRequest } from '@coffer/api-client';
import type { Data } from '@coffer/api-types';
import { visibleLine } from '@coffer/kernel';
import type { Command, CommandContext } from '../command.ts';
import { CommandError, withErrorPrefix, isNotFound } from '../command-error.ts';
import { UsageError } from '../flags.ts';
import { titledTable } from '../output/table.ts';
import { visibleMounts } from '../visible-mounts.ts';

type Page = Data<'GET sys/sync/destinations/{type}/{name}/associations'>;
type Preview = Data<'POST sys/sync/destinations/{type}/{name}/associations/preview'>;
type Association = Page['associated_secrets'][string] & { readonly destination: string };
type Source = Pick<Association, 'mount' | 'secret_name'>;

interface Status {
  paused_reason: string;
  readonly associations: Association[];
  /** What could not be read. */
  readonly gaps: string[];
}

const DESTINATIONS = 'sys/sync/destinations';
const PAGE = '100';

const pathOf = ({ mount, secret_name: name }: Source): string => `${mount}/${name}`;

/** @throws UsageError */
function checkDestination(text: string): string {
  if (/^[\w-]+\/\w[^/]*$/.test(text)) return text;
  throw new UsageError(`Expected a destination as TYPE/NAME, such as aws-sm/prod, got "${visibleLine(text)}"`);
}

/** @throws ApiError, ConnectionError, CommandError */
async function send<T>(client: ApiClient, request: ApiRequest): Promise<{ data: T; warnings: readonly string[] }> {
  const response = await client.send(request);
  if (!response?.data) throw new CommandError('the response is wrapped or needs approval');
  return { data: response.data as T, warnings: response.warnings ?? [] };
}

/** Why a request failed. Rethrows any other error. */
function reasonOf(error: unknown): string {
  if (isNotFound(error)) return 'the destination does not exist';
  if (error instanceof ApiError) return (error.errors.join('; ') || error.message).replaceAll(/\s+/g, ' ').trim();
  if (error instanceof ConnectionError || error instanceof CommandError) return error.message;
  throw error;
}

async function listDestinations(client: ApiClient): Promise<readonly string[]> {
  try {
    const { data } = await send<Data<'LIST sys/sync/destinations'>>(client, { method: 'LIST', path: DESTINATIONS });
    return Object.entries(data.key_info).flatMap(([type, names]) => names.map((name) => type + name));
  } catch (error) {
    if (isNotFound(error)) return [];
    throw error;
  }
}

async function readStatus(client: ApiClient, destinations: readonly string[]): Promise<Status> {
  const found: Status = { paused_reason: '', associations: [], gaps: [] };
  const pauses = new Set<string>();
  for (const destination of destinations) {
    const [path, gaps] = [`${DESTINATIONS}/${destination}/associations`, new Set<string>()];
    try {
      for (let after: string | null = ''; after !== null;) {
        const request: ApiRequest = { method: 'GET', path, query: { after, limit: PAGE } };
        const { data, warnings } = await send<Page>(client, request);
        for (const row of Object.values(data.associated_secrets)) found.associations.push({ destination, ...row });
        // Only a warning says that associations are omitted.
        for (const warning of warnings) gaps.add(warning);
        if (data.paused_reason) pauses.add(data.paused_reason);
        after = data.next;
      }
    } catch (error) {
      gaps.add(reasonOf(error));
    }
    for (const gap of gaps) found.gaps.push(`${destination}: ${gap}`);
  }
  return { ...found, paused_reason: [...pauses].join('; ') };
}

function printTable({ print }: CommandContext, found: Status, titles: string[], rows: string[][]): void {
  if (found.paused_reason) print.line(`Paused: ${visibleLine(found.paused_reason)}`);
  for (const gap of found.gaps) print.line(`Incomplete: ${visibleLine(gap)}`);
  const cells = rows.map((row) => row.map(visibleLine));
  if (rows.length > 0) print.line(titledTable(titles, cells));
  else if (found.gaps.length === 0) print.line('Nothing to sync');
}

const status: Command = {
  name: 'sync status',
  synopsis: 'Shows the status of synced secrets',
  usage: '[options] [TYPE/NAME]',
  help: 'Lists the associations of one sync destination, or of all in the namespace. The exit code is 2 if sync is paused, something could not be read, or a status is neither SYNCED nor UNSYNCED.\n\n    $ vault sync status aws-sm/prod',
  http: true,
  output: 'format',
  arguments: { min: 0, max: 1 },
  async run(context) {
    const { client, print, args } = context;
    const destinations =
      args.length > 0
        ? args.map(checkDestination)
        : await withErrorPrefix('Error listing sync destinations', listDestinations(client));
    const found = await readStatus(client, destinations);
    const complete = found.gaps.length === 0;
    if (!print.value({ complete, ...found })) {
      const rows = found.associations.map((row) => [
        ...[row.destination, pathOf(row), row.sub_key, row.external_name],
        ...[row.sync_status, row.drift_detected_at ?? '', row.last_error, row.owner?.client_name ?? 'unknown'],
      ]);
      const titles = ['Destination', 'Secret', 'Key', 'External name', 'Status', 'Drift', 'Error', 'Owner'];
      printTable(context, found, titles, rows);
    }
    const isCurrent = found.associations.every((row) => ['SYNCED', 'UNSYNCED'].includes(row.sync_status));
    return complete && isCurrent && !found.paused_reason ? 0 : 2;
  },
};

/** The path of a mount can have several segments. @throws CommandError */
async function sourcesOf(client: ApiClient, paths: readonly string[]): Promise<readonly Source[]> {
  const { secret: mounts } = await withErrorPrefix('Error listing mounts', visibleMounts(client));
  return paths.map((path) => {
    const mount = mounts.find((each) => path.startsWith(each.path))?.path;
    if (!mount) throw new CommandError(`"${visibleLine(path)}" is not a secret in a mount that you can access`);
    return { mount: mount.slice(0, -1), secret_name: path.slice(mount.length) };
  });
}

const preview: Command = {
  name: 'sync preview',
  synopsis: 'Shows what a sync would change at a destination',
  usage: '[options] TYPE/NAME [MOUNT/SECRET...]',
  help: 'Shows what setting the association of each secret would do. Without secrets, it covers all associations of the destination as they are, including pending removals. It changes nothing, and works while sync is paused after a restore. The exit code is 2 if a sync would fail, or something could not be read.\n\n    $ vault sync preview aws-sm/prod secret/app/db',
  http: true,
  output: 'format',
  flags: [{ name: 'adopt', kind: 'bool', help: 'Preview taking over existing secrets of the same names.' }],
  arguments: { min: 1, max: Infinity },
  async run(context) {
    const { client, flags, print } = context;
    const [destination = '', ...paths] = context.args;
    const path = `${DESTINATIONS}/${checkDestination(destination)}/associations/preview`;
    const found = await readStatus(client, paths.length > 0 ? [] : [destination]);
    const sources = paths.length > 0 ? await sourcesOf(client, paths) : found.associations;
    const changes: (Source & Preview['changes'][number])[] = [];
    for (const [secret, { mount, secret_name }] of new Map(sources.map((source) => [pathOf(source), source]))) {
      try {
        const body = {
          mount,
          secret_name,
          ...(flags.bool('adopt') ? { adopt: true } : { existing: paths.length === 0 }),
        };
        const { data } = await send<Preview>(client, { method: 'POST', path, body });
        for (const change of data.changes) changes.push({ mount, secret_name, ...change });
      } catch (error) {
        found.gaps.push(`${secret}: ${reasonOf(error)}`);
      }
    }
    const complete = found.gaps.length === 0;
    if (!print.value({ complete, changes, gaps: found.gaps })) {
      const rows = changes.map((row) => [pathOf(row), row.sub_key, row.external_name, row.action, row.error]);
      printTable(context, found, ['Secret', 'Key', 'External name', 'Action', 'Error'], rows);
    }
    return complete && changes.every(({ action }) => action !== 'error') ? 0 : 2;
  },
};

export const syncCommands: readonly Command[] = [status, preview];
