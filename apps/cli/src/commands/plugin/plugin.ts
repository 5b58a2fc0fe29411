import type { Command } from '../../command.ts';
import { CommandError, withErrorPrefix } from '../../command-error.ts';
import { titledTable } from '../../output/table.ts';
import type { Data } from '@coffer/api-types';

const TYPES = ['auth', 'database', 'secret'] as const;

type PluginDetails = Data<'GET sys/plugins/catalog'>['detailed'][number] & {
  /** Only Vault runs plugins in containers. */
  readonly oci_image?: string;
  readonly runtime?: string;
};

/** In Vault's order, and without those that are empty. */
function printedDetails({ type, name, builtin, ...more }: PluginDetails): object {
  const set = (...names: readonly (keyof typeof more)[]): object =>
    Object.fromEntries(names.filter((member) => more[member]).map((member) => [member, more[member]]));
  return { type, name, ...set('oci_image', 'runtime', 'version'), builtin, ...set('deprecation_status', 'sha256') };
}

const isType = (text: string): text is (typeof TYPES)[number] => TYPES.some((type) => type === text);

/** Arguments of commands about one plugin: its type, which may be left out, and its name. @throws CommandError */
export function namedPlugin(args: readonly string[]): { readonly name: string; readonly path: string } {
  const [name = '', type] = args.map((arg) => arg.trim()).reverse();
  if (type !== undefined && !isType(type)) throw new CommandError(`"${type}" is not a supported plugin type`);
  return { name, path: `sys/plugins/catalog/${type === undefined ? '' : `${type}/`}${name}` };
}

const list: Command = {
  name: 'plugin list',
  synopsis: 'Lists available plugins',
  usage: '[options] [TYPE]',
  help: 'Lists the engines and auth methods that the server has; of one type, if "auth", "database" or "secret" is given.\n\n    $ vault plugin list database',
  http: true,
  output: 'format',
  flags: [{ name: 'detailed', kind: 'bool', help: 'Print detailed information.' }],
  arguments: { min: 0, max: 1, text: '0 or 1' },
  async run({ client, flags, args, print }) {
    const type = (args[0] ?? '').trim();
    if (type !== '' && !isType(type))
      throw new CommandError(`Error parsing type: "${type}" is not a supported plugin type`);
    const answer = await withErrorPrefix(
      'Error listing available plugins',
      client.send({ method: 'GET', path: 'sys/plugins/catalog' }),
    );
    const data = answer?.data;
    if (!data) throw new CommandError('No response from server when listing plugins');
    const details = ((data.detailed ?? []) as readonly PluginDetails[]).filter(
      (one) => type === '' || one.type === type,
    );
    const names = TYPES.filter((one) => type === '' || one === type).map((one) => [one, data[one] ?? []] as const);
    if (print.value({ ...Object.fromEntries(names), details: details.map(printedDetails) })) return 0;
    const detailed = flags.bool('detailed');
    const withType = detailed || type === '';
    const more = detailed ? ['Container', 'Deprecation Status'] : [];
    const titles = ['Name', ...(withType ? ['Type'] : []), 'Version', ...more];
    const rows = details.map((one) => [
      one.name,
      ...(withType ? [one.type] : []),
      one.version ?? '',
      ...(detailed ? [String(Boolean(one.oci_image)), one.deprecation_status ?? ''] : []),
    ]);
    print.line(titledTable(titles, rows));
    return 0;
  },
};

const info: Command = {
  name: 'plugin info',
  synopsis: 'Read information about a plugin in the catalog',
  usage: '[options] TYPE NAME',
  help: 'Shows one plugin; its type is "auth", "database" or "secret".\n\n    $ vault plugin info database postgresql-database-plugin',
  http: true,
  output: 'field',
  flags: [{ name: 'version', kind: 'text', value: 'string', help: 'Version of the plugin.' }],
  arguments: { min: 1, max: 2, text: '1 or 2' },
  async run({ client, flags, args, print }) {
    const { name, path } = namedPlugin(args);
    const version = flags.text('version');
    const answer = await withErrorPrefix(
      `Error reading plugin named ${name}`,
      client.send({ method: 'GET', path, ...(version === undefined ? {} : { query: { version } }) }),
    );
    if (!answer?.data) throw new CommandError(`No value found for plugin "${name}"`);
    const { args: words, builtin, command, sha256, deprecation_status = '', version: found } = answer.data;
    const { name: shown, oci_image = '', runtime = '' } = answer.data;
    const details = { builtin, command, deprecation_status, name: shown, oci_image, runtime, sha256, version: found };
    if (print.field === undefined && print.value({ args: words ?? null, ...details })) return 0;
    return print.secret({ data: { args: words ?? [], ...details } });
  },
};

export const pluginCommands: readonly Command[] = [list, info];
