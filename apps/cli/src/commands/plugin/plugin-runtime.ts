import type { Command, CommandContext } from '../../command.ts';
import { CommandError, withErrorPrefix } from '../../command-error.ts';
import { UsageError } from '../../flags.ts';
import type { FlagSpec } from '../../flags.ts';
import { titledTable } from '../../output/table.ts';

const CATALOG = 'sys/plugins/runtimes/catalog';

const typeFlag: FlagSpec = { name: 'type', kind: 'text', value: 'string', help: 'Type of the runtime: "container".' };

/** What is shown of a runtime, in this order. */
const MEMBERS = ['type', 'name', 'oci_runtime', 'cgroup_parent', 'cpu_nanos', 'memory_bytes'] as const;

type Runtime = Readonly<Record<string, unknown>>;

const shown = (runtime: Runtime): Runtime => Object.fromEntries(MEMBERS.map((name) => [name, runtime[name]]));

/** @throws UsageError without `-type`; CommandError for an unknown one */
function namedRuntime({ flags, args }: CommandContext): { readonly name: string; readonly path: string } {
  const type = flags.text('type');
  if (!type) throw new UsageError('-type is required: expected -type=container');
  if (type !== 'container') throw new CommandError(`"${type}" is not a supported plugin runtime type`);
  const name = (args[0] ?? '').trim();
  return { name, path: `${CATALOG}/${type}/${name}` };
}

const register: Command = {
  name: 'plugin runtime register',
  synopsis: 'Registers a plugin runtime in the catalog',
  usage: '[options] NAME',
  help: 'Stores the container runtime settings for external plugins. Coffer runs no plugins in containers.\n\n    $ vault plugin runtime register -type=container -oci_runtime=runc my-runtime',
  http: true,
  flags: [
    typeFlag,
    { name: 'oci_runtime', kind: 'text', value: 'string', help: 'The OCI runtime.' },
    { name: 'cgroup_parent', kind: 'text', value: 'string', help: 'The parent cgroup of each container.' },
    { name: 'cpu_nanos', kind: 'int', help: 'CPU limit of each container, in billionths of a core.' },
    { name: 'memory_bytes', kind: 'int', help: 'Memory limit of each container.' },
    { name: 'rootless', kind: 'bool', help: 'The runtime runs as an unprivileged user.' },
  ],
  arguments: { min: 1, max: 1 },
  async run(context) {
    const { client, flags, print } = context;
    const { name, path } = namedRuntime(context);
    const body = {
      oci_runtime: flags.text('oci_runtime') ?? '',
      cgroup_parent: flags.text('cgroup_parent') ?? '',
      cpu_nanos: flags.int('cpu_nanos') ?? 0,
      memory_bytes: flags.int('memory_bytes') ?? 0,
      rootless: flags.bool('rootless'),
    };
    await withErrorPrefix(`Error registering plugin runtime ${name}`, client.send({ method: 'PUT', path, body }));
    print.line(`Success! Registered plugin runtime: ${name}`);
    return 0;
  },
};

const deregister: Command = {
  name: 'plugin runtime deregister',
  synopsis: 'Removes a plugin runtime from the catalog',
  usage: '[options] NAME',
  help: 'Removes a plugin runtime from the catalog.\n\n    $ vault plugin runtime deregister -type=container my-runtime',
  http: true,
  output: 'field',
  flags: [typeFlag],
  arguments: { min: 1, max: 1 },
  async run(context) {
    const { name, path } = namedRuntime(context);
    const request = { method: 'DELETE', path } as const;
    await withErrorPrefix(`Error deregistering plugin runtime named ${name}`, context.client.send(request));
    context.print.line(`Success! Deregistered plugin runtime: ${name}`);
    return 0;
  },
};

const info: Command = {
  name: 'plugin runtime info',
  synopsis: 'Shows a plugin runtime',
  usage: '[options] NAME',
  help: 'Shows one plugin runtime of the catalog.\n\n    $ vault plugin runtime info -type=container my-runtime',
  http: true,
  output: 'field',
  flags: [typeFlag],
  arguments: { min: 1, max: 1 },
  async run(context) {
    const { client, print } = context;
    const { name, path } = namedRuntime(context);
    const what = `Error reading plugin runtime named ${name}`;
    const response = await withErrorPrefix(what, client.send({ method: 'GET', path }));
    if (!response?.data) throw new CommandError(`${what}: not found`, 2);
    const data = shown(response.data);
    if (print.field === undefined && print.value(data)) return 0;
    return print.secret({ data });
  },
};

const list: Command = {
  name: 'plugin runtime list',
  synopsis: 'Lists the plugin runtimes',
  usage: '[options]',
  help: 'Lists the plugin runtimes of the catalog.\n\n    $ vault plugin runtime list',
  http: true,
  output: 'format',
  flags: [typeFlag],
  arguments: { min: 0, max: 0 },
  async run({ client, flags, print }) {
    const type = flags.text('type');
    const response = await withErrorPrefix(
      'Error listing available plugin runtimes',
      client.send({ method: 'GET', path: CATALOG, ...(type ? { query: { type } } : {}) }),
    );
    const runtimes = ((response?.data?.runtimes ?? []) as readonly Runtime[]).map(shown);
    if (print.value(runtimes)) return 0;
    const columns = ['name', 'type', 'oci_runtime', 'cgroup_parent', 'cpu_nanos', 'memory_bytes'];
    const rows = runtimes.map((runtime) => columns.map((column) => String(runtime[column])));
    print.line(titledTable(['Name', 'Type', 'OCI Runtime', 'Parent Cgroup', 'CPU Nanos', 'Memory Bytes'], rows));
    return 0;
  },
};

export const pluginRuntimeCommands: readonly Command[] = [deregister, info, list, register];
