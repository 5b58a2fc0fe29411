import type { Data } from '@coffer/api-types';
import { ApiError } from '@coffer/api-client';
import { isVersion, wasExternalType } from '@coffer/kernel';
import type { Command, CommandContext } from '../../command.ts';
import { CommandError, withErrorPrefix } from '../../command-error.ts';
import { UsageError } from '../../flags.ts';
import { titledTable } from '../../output/table.ts';
import { namedPlugin } from './plugin.ts';

const register: Command = {
  name: 'plugin register',
  synopsis: 'Registers a new plugin in the catalog',
  usage: '[options] TYPE NAME',
  help: 'Registers an external plugin. Its binary must be in the plugin directory of every node.\n\n    $ vault plugin register -sha256=d3f0a8b… secret my-plugin',
  http: true,
  flags: [
    { name: 'args', kind: 'texts', value: 'string', help: 'Comma-separated arguments for the plugin.' },
    {
      name: 'command',
      kind: 'text',
      value: 'string',
      help: 'Command that starts the plugin. The default is the plugin name.',
    },
    {
      name: 'env',
      kind: 'texts',
      value: 'string',
      help: 'An environment variable as key=value; may be given several times.',
    },
    { name: 'download', kind: 'bool', help: 'Have the server fetch the plugin.' },
    { name: 'oci_image', kind: 'text', value: 'string', help: 'OCI image to run instead of a binary.' },
    { name: 'runtime', kind: 'text', value: 'string', help: 'The plugin runtime of that image.' },
    {
      name: 'sha256',
      kind: 'text',
      value: 'string',
      help: 'SHA-256 of the binary, in hex. Required without -version.',
    },
    { name: 'version', kind: 'text', value: 'string', help: 'Semantic version of the plugin.' },
  ],
  arguments: { min: 1, max: 2, text: '1 or 2' },
  async run({ client, flags, args, print }) {
    const sha256 = flags.text('sha256');
    const version = flags.text('version');
    if (!sha256 && !version) throw new UsageError('Expected -sha256 or -version');
    const { name, path } = namedPlugin(args);
    const words = flags.commaTexts('args');
    const [image, runtime] = [flags.text('oci_image'), flags.text('runtime')];
    const body = {
      ...(words.length > 0 ? { args: words } : {}),
      command: flags.text('command') || (image ? '' : name),
      ...(image ? { oci_image: image } : {}),
      ...(runtime ? { runtime } : {}),
      ...(flags.bool('download') ? { download: true } : {}),
      ...(flags.has('env') ? { env: flags.texts('env') } : {}),
      sha256,
      ...(version ? { version } : {}),
    };
    await withErrorPrefix(`Error registering plugin ${name}`, client.send({ method: 'PUT', path, body }));
    print.line(`Success! Registered plugin: ${name}`);
    return 0;
  },
};

/** Undefined where the catalog lacks it. A token that may delete but not read goes on to delete. */
async function registered(
  client: CommandContext['client'],
  path: string,
  query: { readonly version: string },
): Promise<Partial<Data<'GET sys/plugins/catalog/{type}/{name}'>> | undefined> {
  try {
    return (await client.send({ method: 'GET', path, query }))?.data ?? undefined;
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    return error.isMissing ? undefined : {};
  }
}

const deregister: Command = {
  name: 'plugin deregister',
  synopsis: 'Deregister an existing plugin in the catalog',
  usage: '[options] TYPE NAME',
  help: 'Removes a registered plugin from the catalog.\n\n    $ vault plugin deregister secret my-plugin',
  http: true,
  flags: [{ name: 'version', kind: 'text', value: 'string', help: 'Semantic version of the plugin.' }],
  arguments: { min: 1, max: 2, text: '1 or 2' },
  async run({ client, probe, flags, args, print }) {
    const { name, path } = namedPlugin(args);
    const version = flags.text('version') ?? '';
    if (version !== '' && !isVersion(version))
      throw new CommandError(`version "${version}" is not a valid semantic version`);
    const query = { version };
    const found = args.length === 2 ? await registered(probe, path, query) : { builtin: false };
    const named = `Plugin "${name}" (type: "${String(args[0])}"`;
    if (found?.builtin && !wasExternalType(String(args[0]), name))
      throw new CommandError(`${named}) is a builtin plugin and cannot be deregistered`, 2);
    if (!found || found.builtin) {
      print.line(`${named}, version "${version}") does not exist in the catalog`);
      return 0;
    }
    await withErrorPrefix(`Error deregistering plugin named ${name}`, client.send({ method: 'DELETE', path, query }));
    print.line(`Success! Deregistered plugin (if it was registered): ${name}`);
    return 0;
  },
};

const reload: Command = {
  name: 'plugin reload',
  synopsis: 'Reload mounted plugin backend',
  usage: '[options]',
  help: 'Reloads all mounts of a plugin, or the mounts at the given paths.\n\n    $ vault plugin reload -plugin=kv\n    $ vault plugin reload -mounts=secret/,team/',
  http: true,
  flags: [
    { name: 'plugin', kind: 'text', value: 'string', help: 'Name of the plugin.' },
    { name: 'mounts', kind: 'texts', completes: 'mount', value: 'string', help: 'Comma-separated mount paths.' },
    { name: 'type', kind: 'text', value: 'string', help: 'Type of the plugin: "auth", "database" or "secret".' },
    {
      name: 'scope',
      kind: 'text',
      value: 'string',
      help: '"global" reloads on all nodes. The default is the active node only.',
    },
  ],
  arguments: { min: 0, max: Number.POSITIVE_INFINITY },
  async run({ client, flags, print }) {
    const plugin = flags.text('plugin') ?? '';
    const mounts = flags.commaTexts('mounts');
    const scope = flags.text('scope') ?? '';
    if ((plugin === '') === (mounts.length === 0)) throw new UsageError('Expected one of -plugin and -mounts');
    if (scope !== '' && scope !== 'global') throw new UsageError(`Invalid reload scope: ${scope}`);
    const type = flags.text('type') ?? '';
    if (type !== '' && plugin === '') throw new UsageError('-type requires -plugin');
    const request =
      type === ''
        ? { path: 'sys/plugins/reload/backend', body: { plugin, mounts: mounts.length > 0 ? mounts : null, scope } }
        : { path: `sys/plugins/reload/${type}/${plugin}`, body: { scope } };
    const answer = await withErrorPrefix('Error reloading plugin/mounts', client.send({ method: 'PUT', ...request }));
    const what = plugin === '' ? `mounts: [${mounts.join(' ')}]` : `plugin: ${plugin}`;
    const id = scope === 'global' ? answer?.data?.reload_id : undefined;
    print.line(id === undefined ? `Success! Reloaded ${what}` : `Success! Reloading ${what}, reload_id: ${String(id)}`);
    return 0;
  },
};

interface Reloaded {
  readonly timestamp?: string;
  readonly error?: string;
}

const reloadStatus: Command = {
  name: 'plugin reload-status',
  synopsis: 'Get the status of an active or recently completed global plugin reload',
  usage: 'RELOAD_ID',
  help: 'Shows the progress of "plugin reload -scope=global" on each node.\n\n    $ vault plugin reload-status d60a3e83-a598-4f3a-879d-0ddd95f11d4e',
  http: true,
  arguments: { min: 1, max: 1 },
  async run({ client, args, print }) {
    const answer = await withErrorPrefix(
      'Error retrieving plugin reload status',
      client.send({
        method: 'GET',
        path: 'sys/plugins/reload/backend/status',
        query: { reload_id: (args[0] ?? '').trim() },
      }),
    );
    const results = Object.entries((answer?.data?.results ?? {}) as Readonly<Record<string, Reloaded>>);
    const rows = results.map(([node, { timestamp = '', error = '' }]) => [
      timestamp.slice(11, 19),
      node,
      String(error === ''),
      error,
    ]);
    print.line(titledTable(['Time', 'Participant', 'Success', 'Message'], rows));
    return 0;
  },
};

export const pluginChangeCommands: readonly Command[] = [register, deregister, reload, reloadStatus];
