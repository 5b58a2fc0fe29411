import { jsonObjectIn } from '@coffer/kernel';
import type { UpgradeReport } from '@coffer/server/upgrade-check';
import type { Command } from '../../command.ts';
import type { Printer } from '../../output/printer.ts';
import { titledTable } from '../../output/table.ts';

function printReport(
  { compatibility: { enabled, reason }, complete, objects, unknown }: UpgradeReport,
  print: Printer,
): void {
  const state = enabled ? 'on' : 'off';
  print.line(`Compatibility with 0.3 on this node: ${enabled === null ? 'unknown' : state} (${reason})\n`);
  if (objects.length > 0)
    print.line(
      titledTable(
        ['Namespace', 'Type', 'Name', 'Rule', 'Without the Setting', 'Remedy'],
        objects.map(({ namespace, type, name, rule, change, remedy }) => [
          namespace || 'root',
          type,
          name,
          rule,
          change,
          remedy,
        ]),
      ),
    );
  else if (complete) print.line('No stored object depends on the setting.');
  if (objects.some(({ type }) => type === 'policy pair'))
    print.line('\nA policy pair matters only if one token has both policies.');
  if (!complete) {
    print.line('\nThe check is incomplete. These paths could not be read:\n');
    print.line(
      titledTable(
        ['Unknown', 'Error'],
        unknown.map(({ path, error }) => [path, error]),
      ),
    );
  }
  print.line('\nClients were not checked. See docs/operations/compatibility-setting.md for what they may depend on.');
}

/** `operator upgrade check`. */
export const upgradeCheck: Command = {
  name: 'operator upgrade check',
  synopsis: 'Lists the objects that depend on the compatibility setting',
  usage: '[options]',
  help: 'Reports whether the server keeps the behavior of 0.3, and lists each policy and role whose meaning depends on that, with a remedy. Reads the namespace and all below it, and changes nothing. Exits with 0 if there is no such object, 2 if there are some, and 1 if something could not be read.\n\n    $ vault operator upgrade check',
  http: true,
  output: 'format',
  setupFailureCode: 1,
  arguments: { min: 0, max: 0 },
  async run({ probe, print }): Promise<number> {
    const { UpgradeCheck } = await import('@coffer/server/upgrade-check');
    const report = await new UpgradeCheck(async (method, path) => {
      const { status, body } = await probe.sendRaw({ method, path });
      return { ...jsonObjectIn(body.toString('utf8')), status };
    }, probe.settings.namespace ?? '').run();
    if (!print.value(report)) printReport(report, print);
    if (!report.complete) return 1;
    return report.objects.length > 0 ? 2 : 0;
  },
};
