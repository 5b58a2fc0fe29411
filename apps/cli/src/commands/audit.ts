import type { Data } from '@coffer/api-types';
import type { Command } from '../command.ts';
import { CommandError, withErrorPrefix } from '../command-error.ts';
import { UsageError } from '../flags.ts';
import { parseKeyValues, textsOf } from '../key-values.ts';
import { titledTable } from '../output/table.ts';
import { auditSearch } from './audit-search.ts';
import { auditVerify } from './audit-verify.ts';
import { mountPath, withSlash } from './generic.ts';

const auditList: Command = {
  name: 'audit list',
  synopsis: 'Lists enabled audit devices',
  usage: '[options]',
  help: 'Lists the audit devices that are enabled.\n\n    $ vault audit list',
  http: true,
  output: 'format',
  flags: [{ name: 'detailed', kind: 'bool', help: 'Print detailed information.' }],
  arguments: { min: 0, max: 0 },
  async run({ client, flags, print }) {
    const answer = await withErrorPrefix('Error listing audits', client.send({ method: 'GET', path: 'sys/audit' }));
    if (!answer?.data) throw new CommandError('Error listing audits: data from server response is empty');
    const devices = answer.data as Readonly<Record<string, Partial<Data<'GET sys/audit'>[string]>>>;
    const paths = Object.keys(devices).sort();
    if (print.value(new Map(paths.map((path) => [path, devices[path]])))) return 0;
    if (paths.length === 0) {
      print.line('No audit devices are enabled.');
      return 2;
    }
    const detailed = flags.bool('detailed');
    const rows = paths.map((path) => {
      const device = devices[path] ?? {};
      const simple = [path, String(device.type), String(device.description ?? '')];
      const options = Object.entries(device.options ?? {})
        .map(([key, value]) => `${key}=${value}`)
        .join(' ');
      return detailed ? [...simple, device.local === true ? 'local' : 'replicated', options] : simple;
    });
    print.line(titledTable(['Path', 'Type', 'Description', ...(detailed ? ['Replication', 'Options'] : [])], rows));
    return 0;
  },
};

const auditEnable: Command = {
  name: 'audit enable',
  synopsis: 'Enables an audit device',
  usage: '[options] TYPE [CONFIG K=V...]',
  help: 'Enables an audit device.\n\n    $ vault audit enable file file_path=/var/log/audit.log',
  http: true,
  flags: [
    { name: 'description', kind: 'text', value: 'string', help: 'Description of the audit device.' },
    { name: 'path', kind: 'text', value: 'string', help: 'Path of the device. The default is its type.' },
    { name: 'local', kind: 'bool', help: 'Not replicated to other clusters.' },
  ],
  arguments: { min: 0, max: Number.POSITIVE_INFINITY },
  async run({ client, flags, args, print, readInput }) {
    const [first, ...pairs] = args;
    if (first === undefined)
      throw new UsageError(
        "Error enabling audit device: audit type missing. Valid types include 'file', 'socket' and 'syslog'.",
      );
    const type = first.trim();
    const path = withSlash(flags.text('path') || type);
    const body = {
      type,
      description: flags.text('description') ?? '',
      options: textsOf(parseKeyValues(pairs, { readInput, print })),
      local: flags.bool('local'),
    };
    await withErrorPrefix(
      'Error enabling audit device',
      client.send({ method: 'PUT', path: `sys/audit/${path}`, body }),
    );
    print.line(`Success! Enabled the ${type} audit device at: ${path}`);
    return 0;
  },
};

const auditDisable: Command = {
  name: 'audit disable',
  synopsis: 'Disables an audit device',
  usage: '[options] PATH',
  help: 'Disables an audit device.\n\n    $ vault audit disable file/',
  http: true,
  completes: 'audit-device',
  arguments: { min: 1, max: 1 },
  async run({ client, args, print }) {
    const path = mountPath(args[0] ?? '');
    await withErrorPrefix('Error disabling audit device', client.send({ method: 'DELETE', path: `sys/audit/${path}` }));
    print.line(`Success! Disabled audit device (if it was enabled) at: ${path}`);
    return 0;
  },
};

export const auditCommands: readonly Command[] = [auditList, auditEnable, auditDisable, auditSearch, auditVerify];
