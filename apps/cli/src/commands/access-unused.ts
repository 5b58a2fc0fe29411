import type { Data } from '@coffer/api-types';
import type { Command } from '../command.ts';
import { titledTable } from '../output/table.ts';
import { TIME_FLAGS, coverageText, fetchPages } from './usage-report.ts';

type Report = Data<'POST sys/internal/audit/unused-roles'>;

export const accessUnused: Command = {
  name: 'access unused',
  synopsis: 'Lists the auth roles and credential roles that nobody uses',
  usage: '[options] [MOUNT]',
  help: 'Lists the roles of a mount, or of all mounts, with which nobody logged in or got a credential in the last 90 days. An auth role is also in use while its tokens are. The exit code is 2 if the report is incomplete, or the use of a role is unknown.\n\n    $ vault access unused\n    $ vault access unused -since=720h auth/approle',
  http: true,
  output: 'format',
  flags: TIME_FLAGS,
  arguments: { min: 0, max: 1 },
  async run(context) {
    const { args, print } = context;
    const report = await fetchPages<Report>(context, 'unused-roles', args[0] ?? '', (before, page) => ({
      roles: [...before.roles, ...page.roles],
    }));
    if (!print.value(report)) {
      const rows = report.roles.map((role) => [role.path, role.type, role.unused_since ?? `unknown: ${role.note}`]);
      print.line(`${coverageText(report)}\n`);
      print.line(rows.length > 0 ? titledTable(['Role', 'Type', 'Unused since'], rows) : 'No unused role found');
    }
    return report.complete && report.roles.every(({ status }) => status === 'unused') ? 0 : 2;
  },
};
