import { ApiError } from '@coffer/api-client';
import { sortedMaps } from '@coffer/go-encodings';
import type { Command, CommandContext } from '../command.ts';
import { CommandError, withErrorPrefix } from '../command-error.ts';
import { UsageError } from '../flags.ts';
import { optionalDependentLines } from './dependents.ts';
import { orMissing } from './generic.ts';
import { syncFlag } from './revocation.ts';
import { previewDeletion } from './namespace-preview.ts';
import { namespaceUsage } from './namespace-usage.ts';

const namespaceFlags = [
  {
    name: 'custom-metadata',
    kind: 'map',
    value: 'key=value',
    help: 'Custom metadata as key=value; may be given several times.',
  },
] as const;

/** Each namespace knows those right below it: `a/b` is `b` in `a`. */
function pathOf(namespace = ''): string {
  const path = namespace.replace(/^\/+|\/+$/g, '');
  const name = path.lastIndexOf('/') + 1;
  return `${path.slice(0, name)}sys/namespaces/${path.slice(name)}`;
}

const namespaceList: Command = {
  name: 'namespace list',
  synopsis: 'List child namespaces',
  usage: '[options]',
  help: 'Lists the direct children of the current namespace.\n\n    $ vault namespace list',
  http: true,
  output: 'format',
  flags: [{ name: 'detailed', kind: 'bool', help: 'Print detailed information about each namespace.' }],
  arguments: { min: 0, max: 0 },
  run: (context) => namesBelow(context, 'list'),
};

const namespaceScan: Command = {
  ...namespaceList,
  name: 'namespace scan',
  synopsis: 'List child namespaces recursively',
  help: 'Lists all namespaces below this one.\n\n    $ vault namespace scan',
  run: (context) => namesBelow(context, 'scan'),
};

async function namesBelow({ client, flags, print }: CommandContext, kind: 'list' | 'scan'): Promise<number> {
  const answer = await withErrorPrefix(
    `Error ${kind === 'list' ? 'listing' : 'scanning'} namespaces`,
    orMissing(client.send({ method: 'GET', path: 'sys/namespaces', query: { [kind]: 'true' } })),
  );
  if (!answer?.data) {
    if (print.format === 'table') print.error('No namespaces found');
    else print.value({});
    return 2;
  }
  if (!flags.bool('detailed')) return print.keys(answer);
  return print.value(sortedMaps(answer.data.key_info)) ? 0 : print.detailedKeys(answer);
}

const namespaceLookup: Command = {
  name: 'namespace lookup',
  synopsis: 'Look up an existing namespace',
  usage: '[options] PATH',
  help: 'Shows a namespace.\n\n    $ vault namespace lookup ns1',
  http: true,
  output: 'format',
  completes: 'namespace',
  arguments: { min: 1, max: 1 },
  async run({ client, args, print }) {
    const answer = await withErrorPrefix(
      'Error looking up namespace',
      orMissing(client.send({ method: 'GET', path: pathOf(args[0]) })),
    );
    if (!answer) throw new CommandError('Namespace not found');
    return print.secret(answer);
  },
};

const namespaceCreate: Command = {
  name: 'namespace create',
  synopsis: 'Create a new namespace',
  usage: '[options] PATH',
  help: 'Creates a namespace.\n\n    $ vault namespace create ns1',
  http: true,
  output: 'field',
  flags: namespaceFlags,
  arguments: { min: 1, max: 1 },
  async run({ client, flags, args, print }) {
    const body = { custom_metadata: flags.map('custom-metadata') };
    const answer = await withErrorPrefix(
      'Error creating namespace',
      client.send({ method: 'POST', path: pathOf(args[0]), body }),
    );
    return answer ? print.secret(answer) : 0;
  },
};

const namespacePatch: Command = {
  name: 'namespace patch',
  synopsis: 'Patch an existing namespace',
  usage: '[options] PATH',
  help: 'Updates the given custom metadata keys of a namespace.\n\n    $ vault namespace patch -custom-metadata=team=payments ns1',
  http: true,
  output: 'field',
  flags: [
    ...namespaceFlags,
    {
      name: 'remove-custom-metadata',
      kind: 'texts',
      value: 'string',
      help: 'Custom metadata key to remove; may be given several times.',
    },
  ],
  completes: 'namespace',
  arguments: { min: 1, max: 1 },
  async run({ client, flags, args, print }) {
    if (!flags.has('custom-metadata') && !flags.has('remove-custom-metadata'))
      throw new UsageError('Must supply at least one of -custom-metadata or -remove-custom-metadata');
    const removed = flags.texts('remove-custom-metadata').map((name): [string, null] => [name, null]);
    const body = { custom_metadata: { ...flags.map('custom-metadata'), ...Object.fromEntries(removed) } };
    const request = { method: 'PATCH', path: pathOf(args[0]), body } as const;
    const answer = await client.send(request).catch((error: unknown) => {
      if (error instanceof ApiError && error.isMissing) throw new CommandError('Namespace not found');
      if (error instanceof ApiError) throw new CommandError(`Error patching namespace: ${error.message}`);
      throw error;
    });
    return answer ? print.secret(answer) : 0;
  },
};

const namespaceDelete: Command = {
  name: 'namespace delete',
  synopsis: 'Delete an existing namespace',
  usage: '[options] PATH',
  help: 'Deletes a namespace and all its data. Use -preview to see what would be deleted:\n\n    $ vault namespace delete -preview ns1\n    $ vault namespace delete ns1',
  http: true,
  flags: [
    { name: 'preview', kind: 'bool', help: 'Show what would be deleted, without deleting anything.' },
    { name: 'dry-run', kind: 'bool', help: 'The same as -preview.' },
    syncFlag,
  ],
  completes: 'namespace',
  arguments: { min: 1, max: 1 },
  async run({ client, flags, args, print }) {
    const path = `${(args[0] ?? '').trim().replace(/\/+$/, '')}/`;
    if (flags.bool('preview') || flags.bool('dry-run')) {
      const known = { method: 'GET', path: pathOf(path) } as const;
      if (!(await withErrorPrefix('Error looking up namespace', orMissing(client.send(known)))))
        throw new CommandError('Namespace not found');
      await withErrorPrefix('Error previewing the namespace deletion', previewDeletion(client, path, print));
      const lines = optionalDependentLines(client, { method: 'DELETE', path: pathOf(path) });
      for (const line of await withErrorPrefix('Error previewing the namespace deletion', lines)) print.line(line);
      return 0;
    }
    const answer = await withErrorPrefix(
      'Error deleting namespace',
      client.send({ method: 'DELETE', path: pathOf(path) }),
    );
    if (answer?.data?.status) print.line(`Success! Namespace deletion scheduled: ${path}`);
    else print.error('Requested namespace does not exist');
    return 0;
  },
};

/** Of the namespace of the command, or of one below. */
const lockPath = (what: 'lock' | 'unlock', [below]: readonly string[]): string =>
  `sys/namespaces/api-lock/${what}${below === undefined ? '' : `/${below.replace(/^\/+|\/+$/g, '')}`}`;

const namespaceLock: Command = {
  name: 'namespace lock',
  synopsis: 'Lock the API for a namespace',
  usage: 'PATH',
  help: 'Locks the API of the current namespace or a child namespace, including all its descendants.\n\n    $ vault namespace lock ns1/ns2',
  http: true,
  output: 'format',
  completes: 'namespace',
  arguments: { min: 0, max: 1 },
  async run({ client, args, print }) {
    const answer = await withErrorPrefix(
      'Error locking namespace',
      client.send({ method: 'PUT', path: lockPath('lock', args), body: null }),
    );
    if (print.value(answer?.data ?? {})) return 0;
    print.line(`Unlock Key: ${String(answer?.data?.unlock_key)}`);
    print.line('\nThe namespace is locked. Keep the key: without it, only a token with sudo can unlock it.');
    return 0;
  },
};

const namespaceUnlock: Command = {
  name: 'namespace unlock',
  synopsis: 'Unlock the API for a namespace',
  usage: '[options] PATH',
  help: 'Unlocks the API of a locked namespace.\n\n    $ vault namespace unlock -unlock-key=KEY ns1/ns2',
  http: true,
  output: 'format',
  completes: 'namespace',
  arguments: { min: 0, max: 1 },
  async run({ client, flags, args, print }) {
    const body = { unlock_key: flags.text('unlock-key') ?? '' };
    const answer = await withErrorPrefix(
      'Error unlocking namespace',
      client.send({ method: 'PUT', path: lockPath('unlock', args), body }),
    );
    if (!answer?.warnings?.length) print.line('Namespace unlocked successfully!');
    return 0;
  },
};

export const namespaceCommands: readonly Command[] = [
  namespaceList,
  namespaceScan,
  namespaceLookup,
  namespaceCreate,
  namespacePatch,
  namespaceDelete,
  namespaceLock,
  namespaceUnlock,
  namespaceUsage,
];
