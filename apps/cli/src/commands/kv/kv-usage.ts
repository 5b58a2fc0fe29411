import type { Command, CommandContext } from '../../command.ts';
import type { FlagSpec } from '../../flags.ts';
import { titledTable } from '../../output/table.ts';
import type { Data } from '@coffer/api-types';
import { copiesSection } from '../synced-copies.ts';
import { PERIOD_FLAGS, coverageText, fetchPages, fetchReport } from '../usage-report.ts';

type Readers = Data<'POST sys/internal/audit/secret-readers'>;
type Unread = Data<'POST sys/internal/audit/unread-secrets'>;

const FLAGS: readonly FlagSpec[] = [
  ...PERIOD_FLAGS,
  {
    name: 'mount',
    kind: 'text',
    value: 'string',
    help: 'Path of the KV mount. Without it, PATH begins with the mount.',
  },
];

const pathOf = ({ flags, args }: CommandContext): string =>
  [flags.text('mount'), args[0]]
    .flatMap((part = '') => part.split('/'))
    .filter(Boolean)
    .join('/');

const readers: Command = {
  name: 'kv readers',
  synopsis: 'Shows who read a secret, and who has an old value',
  usage: '[options] PATH',
  help: 'Lists the clients that read a secret in the last 90 days. A stale reader has not read the current value. The exit code is 2 if the report is incomplete.\n\n    $ vault kv readers -since=720h secret/app/db',
  http: true,
  output: 'format',
  flags: [...FLAGS, { name: 'stale', kind: 'bool', help: 'List only stale readers.' }],
  completes: 'kv-path',
  arguments: { min: 1, max: 1 },
  async run(context) {
    const { flags, print } = context;
    const report = await fetchReport<Readers>(context, 'secret-readers', { path: pathOf(context) });
    const shown = report.readers.filter(({ stale }) => stale || !flags.bool('stale'));
    if (!print.value({ ...report, readers: shown })) {
      const titles = ['Who', 'Entity', 'From', 'Reads', 'Last read', 'Version', 'Stale'];
      const rows = shown.map((row) =>
        [
          row.client_name ?? row.display_name,
          row.entity_id,
          row.remote_address,
          row.reads,
          row.last_read_time,
          row.version ?? '',
          row.stale,
        ].map(String),
      );
      print.line(`${coverageText(report)}\nLast change: ${report.changed_time ?? 'unknown'}\n`);
      print.line(rows.length > 0 ? titledTable(titles, rows) : `No ${flags.bool('stale') ? 'stale ' : ''}reader found`);
      for (const text of copiesSection([{ ...report, path: pathOf(context) }])) print.line(`\n${text}`);
    }
    return report.complete ? 0 : 2;
  },
};

const unread: Command = {
  name: 'kv unread',
  synopsis: 'Lists the secrets that nobody reads',
  usage: '[options] [PATH]',
  help: 'Lists the secrets of a folder, a mount or all KV mounts that nobody read in the last 90 days. The exit code is 2 if the report is incomplete.\n\n    $ vault kv unread -since=720h secret/app',
  http: true,
  output: 'format',
  flags: FLAGS,
  completes: 'kv-folder',
  arguments: { min: 0, max: 1 },
  async run(context) {
    const { print } = context;
    const report = await fetchPages<Unread>(context, 'unread-secrets', pathOf(context), (before, page) => ({
      secrets: [...before.secrets, ...page.secrets],
    }));
    if (!print.value(report)) {
      const rows = report.secrets.map((row) => [row.path, row.changed_time ?? 'unknown', row.unread_since]);
      print.line(`${coverageText(report)}\n`);
      print.line(
        rows.length > 0 ? titledTable(['Path', 'Last change', 'Unread since'], rows) : 'No unread secret found',
      );
      for (const text of copiesSection(report.secrets)) print.line(`\n${text}`);
    }
    return report.complete ? 0 : 2;
  },
};

export const kvUsageCommands: readonly Command[] = [readers, unread];
