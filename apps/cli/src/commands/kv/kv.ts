import { ApiError } from '@coffer/api-client';
import type { ApiResponse } from '@coffer/api-client';
import { mergePatch } from '@coffer/kernel';
import type { Command, CommandContext } from '../../command.ts';
import { CommandError, withErrorPrefix, failure } from '../../command-error.ts';
import { UsageError } from '../../flags.ts';
import type { FlagSpec } from '../../flags.ts';
import { parseKeyValues } from '../../key-values.ts';
import { namedKeys } from '../../named-path.ts';
import { cell } from '../../output/secret.ts';
import { heading, titledTable } from '../../output/table.ts';
import { listAt, mountPath, noValue, orMissing, writing } from '../generic.ts';
import { kvApiPath, locateKv } from './kv-mount.ts';
import type { KvPath } from './kv-mount.ts';
import type { Responses } from '@coffer/api-types';
import { dryRun, dryRunFlag } from '../dependents.ts';

const many = Number.POSITIVE_INFINITY;
export const mountFlag: FlagSpec = {
  name: 'mount',
  kind: 'text',
  completes: 'kv-mount',
  value: 'string',
  help: 'Mount path of the KV engine. If omitted, it is taken from the start of the path.',
};
const versionFlag: FlagSpec = { name: 'version', kind: 'int', value: 'int', help: 'Version number.' };
const versionsFlag: FlagSpec = {
  name: 'versions',
  kind: 'texts',
  value: 'string',
  help: 'Comma-separated version numbers.',
};
const casFlag: FlagSpec = {
  name: 'cas',
  kind: 'int',
  value: 'int',
  help: 'Check-and-set: the expected current version. With 0, the secret must not exist.',
};

type Data = Readonly<Record<string, unknown>>;

function rowsOf(data: Data): readonly (readonly string[])[] {
  return Object.keys(data)
    .sort()
    .map((key) => [key, cell(key, data[key])]);
}

/** Metadata of a version; an empty deletion time is n/a. */
export function metadataTable(data: Data): string {
  return titledTable(['Key', 'Value'], rowsOf(data));
}

function printPath({ print }: CommandContext, title: string, path: string): void {
  print.line(`${heading(title, path)}\n${path}\n`);
}

/** What a write of version 2 answers. @returns the exit code */
function printWritten(context: CommandContext, answer: ApiResponse, path: string): number {
  const { print } = context;
  if (print.field !== undefined || print.format !== 'table' || answer.wrap_info) return print.secret(answer);
  printPath(context, 'Secret Path', path);
  const below = metadataTable(answer.data ?? {});
  print.line(`${heading('Metadata', below)}\n${below}`);
  return 0;
}

/** Vault's CLI drops these flags, and scripts rely on its exit code. */
const warnUnversioned = ({ print }: CommandContext, flag: string, result: string): void =>
  print.warn([`-${flag} has no effect on KV Version 1, which has no versions: ${result}`]);

const put: Command = {
  name: 'kv put',
  synopsis: 'Sets or updates data in the KV store',
  usage: '[options] KEY [DATA]',
  help: 'Writes the data to the given path in the key-value store.\n\n    $ vault kv put -mount=secret foo bar=baz',
  http: true,
  output: 'field',
  flags: [mountFlag, casFlag],
  completes: ['kv-path'],
  arguments: { min: 1, max: many, text: '>1' },
  async run(context) {
    const { client, flags } = context;
    const [key = '', ...pairs] = context.args;
    if (pairs.length === 0) throw new UsageError('Must supply data');
    const data = parseKeyValues(pairs, context);
    const at = await locateKv(context, key, 'write');
    const path = kvApiPath(at, 'data');
    const cas = flags.int('cas');
    if (at.version === 1 && cas !== undefined && cas >= 0)
      warnUnversioned(context, 'cas', 'the write is unconditional');
    const body = at.version === 2 ? { data, options: cas === undefined || cas < 0 ? {} : { cas } } : data;
    const answer = await writing(context, `Error writing data to ${path}`, client.send({ method: 'PUT', path, body }));
    return printWrite(context, answer, path);
  },
};

const get: Command = {
  name: 'kv get',
  synopsis: 'Retrieves data from the KV store',
  usage: '[options] KEY',
  help: 'Retrieves the value from the key-value store at the given key name.\n\n    $ vault kv get -mount=secret foo\n\nTo view a version in time, specify the "-version" flag:\n\n    $ vault kv get -mount=secret -version=1 foo',
  http: true,
  output: 'field',
  flags: [mountFlag, versionFlag],
  completes: 'kv-path',
  arguments: { min: 1, max: 1 },
  async run(context) {
    const { client, flags, print } = context;
    const at = await locateKv(context, context.args[0] ?? '');
    const path = kvApiPath(at, 'data');
    const version = flags.int('version');
    if (at.version === 1 && version) warnUnversioned(context, 'version', 'the current value is returned');
    const query = at.version === 2 && version !== undefined && version > 0 ? { version: String(version) } : {};
    const answer = await withErrorPrefix(
      `Error reading ${path}`,
      orMissing(client.send({ method: 'GET', path, query })),
    );
    if (!answer) throw noValue(path);
    if (print.field !== undefined && at.version === 2) return printField(context, answer, path);
    if (print.field !== undefined || print.format !== 'table' || answer.wrap_info) return print.secret(answer);
    if (at.version === 1) {
      printData(context, answer.data ?? {});
      return 0;
    }
    return printV2(context, answer, path);
  },
};

/** A field of the data of version 2; "data" is all of it, unless it has such a key. */
function printField({ print }: CommandContext, answer: ApiResponse, path: string): number {
  const field = print.field ?? '';
  const data = answer.data?.data as Data | null | undefined;
  if (data === undefined || data === null) throw new CommandError(`No data found at ${path}`);
  if (field === 'data' && !Object.hasOwn(data, 'data')) return print.fieldOf(answer, 'data');
  return print.plainField(field, Object.hasOwn(data, field) ? data[field] : undefined);
}

function printData({ print }: CommandContext, data: Data): void {
  const rows = rowsOf(data);
  const below = rows.length === 0 ? '' : titledTable(['Key', 'Value'], rows);
  print.line(heading('Data', below) + (below === '' ? '' : `\n${below}`));
}

function printV2(context: CommandContext, answer: ApiResponse, path: string): number {
  const { print } = context;
  const data = answer.data?.data as Data | null | undefined;
  const metadata = answer.data?.metadata as Data | null | undefined;
  printPath(context, 'Secret Path', path);
  if (metadata) {
    const below = metadataTable(metadata);
    print.line(`${heading('Metadata', below)}\n${below}\n`);
  }
  if (data) printData(context, data);
  return 0;
}

const patch: Command = {
  name: 'kv patch',
  synopsis: 'Sets or updates data in the KV store without overwriting',
  usage: '[options] KEY [DATA]',
  help: 'Adds to or changes the data at the given path.\n\n    $ vault kv patch -mount=secret foo bar=baz',
  http: true,
  output: 'field',
  flags: [
    mountFlag,
    casFlag,
    {
      name: 'method',
      kind: 'text',
      value: 'string',
      help: 'Patch method: "patch" merges nested objects, and "rw" (read, then write) replaces them.',
    },
    { name: 'create', kind: 'bool', help: 'Write a new version if the secret is missing or deleted.' },
    {
      name: 'remove-data',
      kind: 'texts',
      keepsSpaces: true,
      value: 'string',
      help: 'A key to remove; may be given several times.',
    },
  ],
  completes: ['kv-path'],
  arguments: { min: 1, max: many, text: '>1' },
  async run(context) {
    const { client, flags } = context;
    const [key = '', ...pairs] = context.args;
    const removed = flags.texts('remove-data');
    if (pairs.length === 0 && removed.length === 0) throw new UsageError('Must supply data');
    const method = flags.text('method') ?? '';
    const given = parseKeyValues(pairs, context);
    const at = await locateKv(context, key, 'patch');
    const path = kvApiPath(at, 'data');
    if (at.version === 1) throw new CommandError('K/V engine mount must be version 2 for patch support', 2);
    if (!['', 'patch', 'rw'].includes(method))
      throw new CommandError(`Unsupported method provided to -method flag: ${method}`);
    if (flags.int('cas') === 0) context.print.warn(['-cas=0 has no effect on a patch: give the current version']);
    const cas = flags.int('cas') ?? 0;
    const removals = (await namedKeys(context, removed, path, 'data')).map((name) => [name, null] as const);
    const data = { ...given, ...Object.fromEntries(removals) };
    const absentAt = await versionToCreateAt(context, at);
    if (absentAt !== undefined) {
      const body = { data: mergePatch({}, data), options: { cas: cas || absentAt } };
      const sent = client.send({ method: 'PUT', path, body });
      return printWrite(context, await writing(context, `Error writing data to ${path}`, sent), path);
    }
    if (method === 'rw')
      return printWrite(context, await readThenWrite(context, path, cas, (stored) => replaceKeys(stored, data)), path);
    const options = cas > 0 ? { cas } : {};
    let answer: ApiResponse | undefined;
    try {
      answer = await client.send({ method: 'PATCH', path, body: { data, options } });
    } catch (error) {
      if (!(error instanceof ApiError) || method !== '' || (error.status !== 403 && error.status !== 405))
        throw failure(`Error writing data to ${path}`, error);
      answer = await readThenWrite(context, path, cas, (stored) => mergePatch(stored, data));
      if (error.status === 403)
        context.print.error(
          `Data was written to ${path} but we recommend that you add the "patch" capability to your ACL policy in order to use HTTP PATCH in the future.`,
        );
    }
    return printWrite(context, answer, path);
  },
};

/** For `kv patch -create`. A proposal is checked too, because it would otherwise fail only after its review. */
async function versionToCreateAt(context: CommandContext, at: KvPath): Promise<number | undefined> {
  const { flags, print } = context;
  if (!flags.bool('create') && (!flags.has('reason') || at.hasUseLimit)) return undefined;
  const outline = await (await import('./values/inspect-secret.ts')).readOutline(context, at);
  if (!outline && flags.bool('create'))
    print.error(`WARNING! -create has no effect: you may not see whether ${at.path} exists.`);
  if (!outline || outline.state === 'present') return undefined;
  if (flags.bool('create')) return outline.version ?? 0;
  print.error(`WARNING! ${at.path} is ${outline.state}, so a patch cannot be applied. Add -create to write it.`);
  return undefined;
}

function printWrite(context: CommandContext, answer: ApiResponse | undefined, path: string): number {
  if (answer) return printWritten(context, answer, path);
  if (context.print.format === 'table') context.print.line(`Success! Data written to: ${path}`);
  return 0;
}

/** Each given key gets its whole new value; null removes it. */
const replaceKeys = (stored: Data, given: Data): Data =>
  Object.fromEntries(Object.entries({ ...stored, ...given }).filter(([name]) => given[name] !== null));

/** For those who may read and write, but not patch: the version that was read must still be the newest. */
async function readThenWrite(
  context: CommandContext,
  path: string,
  cas: number,
  change: (stored: Data) => unknown,
): Promise<ApiResponse | undefined> {
  const { client, probe } = context;
  const before = await withErrorPrefix(
    `Error doing pre-read at ${path}`,
    orMissing(probe.send({ method: 'GET', path })),
  );
  const data = before?.data?.data as Data | null | undefined;
  const metadata = before?.data?.metadata as Version['metadata'] | null | undefined;
  if (!before?.data) throw noValue(path);
  if (!metadata) throw new CommandError(`No metadata found at ${path}; patch only works on existing data`);
  if (!data) throw new CommandError(`No data found at ${path}; patch only works on existing data`);
  const version = metadata.version ?? 0;
  if (cas > 0 && cas !== version)
    throw new CommandError(`Error writing data to ${path}: check-and-set parameter did not match the current version`);
  const body = { data: change(data), options: { cas: version } };
  return writing(context, `Error writing data to ${path}`, client.send({ method: 'PUT', path, body }));
}

/** Whether they are numbers is for the server to say. */
const versionsOf = ({ flags }: CommandContext): readonly string[] =>
  flags
    .texts('versions')
    .flatMap((text) => (text === '' ? [] : text.split(',')))
    .map((text) => text.trim());

const remove: Command = {
  name: 'kv delete',
  synopsis: 'Deletes versions in the KV store',
  usage: '[options] PATH',
  help: 'Deletes the data for the given version and path; it can be undeleted.\n\n    $ vault kv delete -mount=secret foo',
  http: true,
  output: 'field',
  flags: [mountFlag, versionsFlag, dryRunFlag],
  completes: 'kv-path',
  arguments: { min: 1, max: 1 },
  async run(context) {
    const { client, print } = context;
    const at = await locateKv(context, context.args[0] ?? '', 'delete');
    const path = kvApiPath(at, 'data');
    if (at.version === 1 && context.flags.has('versions'))
      warnUnversioned(context, 'versions', 'the secret is deleted permanently');
    const request =
      at.version === 2 && context.flags.has('versions')
        ? ({ method: 'PUT', path: kvApiPath(at, 'delete'), body: { versions: versionsOf(context) } } as const)
        : ({ method: 'DELETE', path } as const);
    if (context.flags.bool('dry-run')) return dryRun(context, request);
    const answer = await writing(context, `Error deleting ${path}`, client.send(request));
    if (answer) return print.secret(answer);
    if (print.format === 'table') print.line(`Success! Data deleted (if it existed) at: ${path}`);
    return 0;
  },
};

function versionsCommand(verb: 'undelete' | 'destroy', synopsis: string): Command {
  return {
    name: `kv ${verb}`,
    synopsis,
    usage: '[options] KEY',
    help: `${synopsis}.\n\n    $ vault kv ${verb} -mount=secret -versions=3 foo`,
    http: true,
    output: 'format',
    flags: [mountFlag, versionsFlag, ...(verb === 'destroy' ? [dryRunFlag] : [])],
    completes: 'kv-path',
    arguments: { min: 1, max: 1 },
    async run(context) {
      const { client, print } = context;
      const versions = versionsOf(context);
      if (!context.flags.has('versions'))
        throw new UsageError(`No versions provided, use the "-versions" flag to specify the version to ${verb}.`);
      const at = await locateKv(context, context.args[0] ?? '', 'write');
      if (at.version === 1)
        throw new CommandError(`${verb[0]?.toUpperCase() ?? ''}${verb.slice(1)} not supported on KV Version 1`, 1);
      const path = kvApiPath(at, verb);
      const request = { method: 'PUT', path, body: { versions } } as const;
      if (context.flags.bool('dry-run')) return dryRun(context, request);
      const answer = await writing(context, `Error writing data to ${path}`, client.send(request));
      if (answer) return print.secret(answer);
      if (print.format === 'table') print.line(`Success! Data written to: ${path}`);
      return 0;
    },
  };
}

interface Version {
  readonly metadata: Responses['GET {kv}/data/{path}']['data']['metadata'];
  readonly data: Data | null | undefined;
}

/** A version as rolling back needs it. */
async function versionAt({ client }: CommandContext, path: string, version: string | undefined): Promise<Version> {
  const query = version === undefined ? {} : { version };
  const found = await withErrorPrefix(
    `Error doing pre-read at ${path}`,
    orMissing(client.send({ method: 'GET', path, query })),
  );
  if (!found?.data) throw noValue(path);
  const metadata = found.data.metadata as Version['metadata'] | null | undefined;
  if (!metadata) throw new CommandError(`No metadata found at ${path}; rollback only works on existing data`);
  return { metadata, data: found.data.data as Data | null | undefined };
}

const rollback: Command = {
  name: 'kv rollback',
  synopsis: 'Rolls back to a previous version of data',
  usage: '[options] KEY',
  help: 'Writes a previous version as the latest one.\n\n    $ vault kv rollback -mount=secret -version=2 foo',
  http: true,
  output: 'format',
  flags: [mountFlag, versionFlag],
  completes: 'kv-path',
  arguments: { min: 0, max: many },
  async run(context) {
    const { args, client, flags, print } = context;
    if (args.length !== 1) throw new UsageError(`Invalid number of arguments (expected 1, got ${String(args.length)})`);
    const version = flags.int('version');
    if (version === undefined) throw new UsageError('Version flag must be specified');
    if (version <= 0) throw new UsageError(`Invalid value ${String(version)} for the version flag`);
    const at = await locateKv(context, args[0] ?? '', 'write');
    if (at.version === 1) throw new CommandError('K/V engine mount must be version 2 for rollback support', 2);
    const path = kvApiPath(at, 'data');
    const newest = await versionAt(context, path, undefined);
    const wanted = await versionAt(context, path, String(version));
    // With `delete_version_after`, a live version has a deletion time too.
    if (!wanted.data && wanted.metadata.deletion_time)
      throw new CommandError('Cannot roll back to a version that has been deleted');
    if (wanted.metadata.destroyed) throw new CommandError('Cannot roll back to a version that has been destroyed');
    if (!wanted.data) throw new CommandError(`No data found at ${path}; rollback only works on existing data`);
    const body = { data: wanted.data, options: { cas: newest.metadata.version ?? 0 } };
    const answer = await writing(context, `Error writing data to ${path}`, client.send({ method: 'PUT', path, body }));
    if (answer) return print.secret(answer);
    if (print.format === 'table') print.line(`Success! Data written to: ${path}`);
    return 0;
  },
};

function listing(kind: 'list' | 'scan', synopsis: string, help: string): Command {
  return {
    name: `kv ${kind}`,
    synopsis,
    usage: '[options] PATH',
    help: `${help}\n\n    $ vault kv ${kind} -mount=secret my-app/`,
    http: true,
    output: 'format',
    flags: [mountFlag],
    completes: 'kv-folder',
    arguments: { min: 0, max: 1, text: '1' },
    async run(context) {
      const [path] = context.args;
      if (path === undefined && !context.flags.text('mount'))
        throw new UsageError('Not enough arguments (expected 1, got 0)');
      const at = await locateKv(context, path ?? '', kind);
      return listAt(context, kvApiPath(at, 'metadata'), kind, true);
    },
  };
}

const list = listing('list', 'List data or secrets', 'Lists data from the key-value store at the given path.');

const scan = listing(
  'scan',
  'Scan data or secrets',
  'Lists data from the key-value store at and below the given path.',
);

const enableVersioning: Command = {
  name: 'kv enable-versioning',
  synopsis: 'Turns on versioning for a KV store',
  usage: '[options] KEY',
  help: 'Upgrades a KV mount from version 1 to version 2.\n\n    $ vault kv enable-versioning secret',
  http: true,
  output: 'format',
  completes: 'kv-mount',
  arguments: { min: 1, max: 1 },
  async run({ client, args, print }) {
    const path = mountPath(args[0] ?? '');
    const body = { options: { version: '2' }, default_lease_ttl: '', max_lease_ttl: '', force_no_cache: false };
    await withErrorPrefix(
      `Error tuning secrets engine ${path}`,
      client.send({ method: 'POST', path: `sys/mounts/${path}tune`, body }),
    );
    print.line(`Success! Tuned the secrets engine at: ${path}`);
    return 0;
  },
};

export const kvCommands: readonly Command[] = [
  put,
  get,
  patch,
  remove,
  versionsCommand('undelete', 'Undeletes versions in the KV store'),
  versionsCommand('destroy', 'Permanently removes one or more versions in the KV store'),
  rollback,
  list,
  scan,
  enableVersioning,
];
