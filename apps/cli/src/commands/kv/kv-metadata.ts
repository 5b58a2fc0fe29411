import { visibleLine } from '@coffer/kernel';
import type { Command } from '../../command.ts';
import { CommandError, withErrorPrefix } from '../../command-error.ts';
import { DETAILS_HEADERS } from '../../details.ts';
import type { FlagSpec, FlagValues } from '../../flags.ts';
import { durationString } from '../../go-duration.ts';
import { namedKeys } from '../../named-path.ts';
import { heading, titledTable } from '../../output/table.ts';
import { cell } from '../../output/secret.ts';
import { dryRun, dryRunFlag } from '../dependents.ts';
import { noValue, orMissing, writing } from '../generic.ts';
import { metadataTable, mountFlag } from './kv.ts';
import { kvApiPath, locateKv } from './kv-mount.ts';

const settingFlags: readonly FlagSpec[] = [
  mountFlag,
  { name: 'cas-required', kind: 'bool', help: 'Require check-and-set (-cas) on every write.' },
  {
    name: 'custom-metadata',
    kind: 'map',
    value: 'key=value',
    help: 'Custom metadata as key=value; may be given several times.',
  },
  {
    name: 'delete-version-after',
    kind: 'duration',
    value: 'duration',
    help: 'Duration after which new versions are deleted.',
  },
  { name: 'max-versions', kind: 'int', value: 'int', help: 'Number of versions to keep.' },
  {
    name: 'metadata-cas',
    kind: 'int',
    value: 'int',
    help: 'Check-and-set: the expected current metadata version.',
  },
  { name: 'metadata-cas-required', kind: 'bool', help: 'Require check-and-set on every metadata write.' },
];

/** Only what was given; numbers and durations below 0 stand for nothing. */
function settings(flags: FlagValues, patching: boolean, removedKeys: readonly string[]): Record<string, unknown> {
  const body: [string, unknown][] = [];
  const maxVersions = flags.int('max-versions') ?? -1;
  const deleteAfter = flags.duration('delete-version-after') ?? -1n;
  if (flags.has('cas-required')) body.push(['cas_required', flags.bool('cas-required')]);
  const removed = Object.fromEntries(removedKeys.map((name) => [name, null]));
  const custom = { ...flags.map('custom-metadata'), ...removed };
  if (patching || Object.keys(custom).length > 0) body.push(['custom_metadata', custom]);
  if (deleteAfter >= 0n) body.push(['delete_version_after', durationString(deleteAfter)]);
  if (maxVersions >= 0) body.push(['max_versions', maxVersions]);
  if (flags.has('metadata-cas')) body.push(['metadata_cas', flags.int('metadata-cas')]);
  if (flags.has('metadata-cas-required')) body.push(['metadata_cas_required', flags.bool('metadata-cas-required')]);
  return Object.fromEntries(body);
}

function writer(name: string, method: 'PUT' | 'PATCH', synopsis: string, flags: readonly FlagSpec[]): Command {
  return {
    name,
    synopsis,
    usage: '[options] KEY',
    help: `${synopsis}.\n\n    $ vault ${name} -mount=secret -max-versions=5 foo`,
    http: true,
    output: 'format',
    flags,
    lateSettings: true,
    completes: 'kv-path',
    arguments: { min: 1, max: 1 },
    async run(context) {
      const { client, print } = context;
      const at = await locateKv(context, context.args[0] ?? '', 'write');
      if (at.version === 1) throw new CommandError('Metadata not supported on KV Version 1', 1);
      const path = kvApiPath(at, 'metadata');
      const removed = await namedKeys(context, context.flags.texts('remove-custom-metadata'), path, 'custom_metadata');
      const answer = await writing(
        context,
        `Error writing data to ${path}`,
        client.send({ method, path, body: settings(context.flags, method === 'PATCH', removed) }),
      );
      if (answer) return print.secret(answer);
      if (print.format === 'table') print.line(`Success! Data written to: ${path}`);
      return 0;
    },
  };
}

/** Vault's CLI prints the authors of a version as JSON. */
const versionCell = (key: string, value: unknown): string =>
  typeof value === 'object' && value !== null ? JSON.stringify(value) : cell(key, value);

/** Gives the approval of a version rows of its own, and leaves its authors as Vault prints them. */
function withApprovalRows(record: Readonly<Record<string, unknown>>, keepsNames: boolean): Record<string, unknown> {
  const rows = { ...record };
  for (const [key, prefix] of Object.entries({ created_by: '', deleted_by: 'deletion_', last_updated_by: 'last_' })) {
    if (!record[key]) continue;
    const { approved_by: approvers, reason, ...author } = record[key] as Record<string, unknown>;
    if (!keepsNames) delete author.client_name;
    rows[key] = author;
    if (Array.isArray(approvers)) rows[`${prefix}approved_by`] = visibleLine(approvers.join(', '));
    if (typeof reason === 'string' && reason) rows[`${prefix}reason`] = visibleLine(reason);
  }
  return rows;
}

const get: Command = {
  name: 'kv metadata get',
  synopsis: 'Retrieves key metadata from the KV store',
  usage: '[options] KEY',
  help: 'Retrieves the metadata of the given key.\n\n    $ vault kv metadata get -mount=secret foo',
  http: true,
  output: 'format',
  flags: [
    mountFlag,
    { name: 'attribution', kind: 'bool', help: 'Has no effect: the author of each version is always shown.' },
    { name: 'client-name', kind: 'bool', help: 'Also show the name of each author, such as "worker (AppRole)".' },
  ],
  completes: 'kv-path',
  arguments: { min: 1, max: 1 },
  async run(context) {
    const { client, flags, print } = context;
    const at = await locateKv(context, context.args[0] ?? '');
    if (at.version === 1) throw new CommandError('Metadata not supported on KV Version 1', 1);
    const path = kvApiPath(at, 'metadata');
    const query = flags.bool('attribution') ? { attribution: 'true' } : {};
    const headers = flags.bool('client-name') || print.format === 'table' ? DETAILS_HEADERS : {};
    const answer = await withErrorPrefix(
      `Error reading ${path}`,
      orMissing(client.send({ method: 'GET', path, query, headers })),
    );
    if (!answer) throw noValue(path);
    if (answer.wrap_info || print.format !== 'table') return print.secret(answer);
    const { versions, ...rest } = answer.data ?? {};
    if (!versions) {
      print.error(`No value found at ${path}`);
      print.secret(answer);
      return 2;
    }
    print.line(`${heading('Metadata Path', path)}\n${path}\n`);
    const below = metadataTable(withApprovalRows(rest, flags.bool('client-name')));
    print.line(`${heading('Metadata', below)}\n${below}`);
    const all = versions as Readonly<Record<string, Readonly<Record<string, unknown>>>>;
    for (const version of Object.keys(all).sort((a, b) => Number(a) - Number(b))) {
      const record = withApprovalRows(all[version] ?? {}, flags.bool('client-name'));
      const table = titledTable(
        ['Key', 'Value'],
        Object.keys(record)
          .sort()
          .map((key) => [key, versionCell(key, record[key])]),
      );
      print.line(`\n${heading(`Version ${version}`, table)}\n${table}`);
    }
    return 0;
  },
};

const remove: Command = {
  name: 'kv metadata delete',
  synopsis: 'Deletes all versions and metadata for a key in the KV store',
  usage: '[options] PATH',
  help: 'Deletes all versions and metadata of a key.\n\n    $ vault kv metadata delete -mount=secret foo',
  http: true,
  flags: [mountFlag, dryRunFlag],
  completes: 'kv-path',
  arguments: { min: 1, max: 1 },
  async run(context) {
    const { client, print } = context;
    const at = await locateKv(context, context.args[0] ?? '', 'delete');
    if (at.version === 1) throw new CommandError('Metadata not supported on KV Version 1', 1);
    const path = kvApiPath(at, 'metadata');
    const request = { method: 'DELETE', path } as const;
    if (context.flags.bool('dry-run')) return dryRun(context, request);
    const answer = await writing(context, `Error deleting ${path}`, client.send(request));
    if (answer) return print.secret(answer);
    if (print.format === 'table') print.line(`Success! Data deleted (if it existed) at: ${path}`);
    return 0;
  },
};

export const kvMetadataCommands: readonly Command[] = [
  writer('kv metadata put', 'PUT', 'Sets or updates key settings in the KV store', settingFlags),
  writer('kv metadata patch', 'PATCH', 'Patches key settings in the KV store', [
    ...settingFlags,
    {
      name: 'remove-custom-metadata',
      kind: 'texts',
      keepsSpaces: true,
      value: 'string',
      help: 'Custom metadata key to remove; may be given several times.',
    },
  ]),
  get,
  remove,
];
