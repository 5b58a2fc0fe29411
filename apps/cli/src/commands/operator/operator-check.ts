import { visibleLine } from '@coffer/kernel';
import type { Command } from '../../command.ts';
import { withErrorPrefix } from '../../command-error.ts';
import { acknowledgeCommands } from './operator-check-acknowledge.ts';
import { readChecks } from './read-checks.ts';
import type { Check, Checks } from './read-checks.ts';
import { readConditions, withUnreachableNodes } from './read-conditions.ts';
import type { Condition, Conditions } from './read-conditions.ts';

const EXIT_CODES = { passed: 0, failed: 2, unknown: 3 };
type Result = keyof typeof EXIT_CODES;

function describeCondition(condition: Condition): string {
  const { status, severity, code, node, namespace, path, since, message, effect, remedy, command, runbook } = condition;
  const heading = [(status === 'unknown' ? status : severity).toUpperCase(), code, node, namespace + path];
  const details = { Since: since, Effect: effect, Remedy: remedy, Command: command, Runbook: `docs/${runbook}` };
  const lines = Object.entries(details).flatMap(([name, text]) => (text ? [`${name}:`.padEnd(9) + text] : []));
  return [heading.filter(Boolean).join('  '), message, ...lines].map(visibleLine).join('\n  ');
}

function describeConditions({ conditions, error }: Conditions): string {
  const rest = error === undefined ? [] : [`UNKNOWN  The list is incomplete: ${visibleLine(error)}`];
  return [...conditions.map(describeCondition), ...rest].join('\n\n') || 'None.';
}

/** An acknowledged check does not affect the exit code. */
const outcomeOf = ({ result, acknowledgement }: Check): Result | 'acknowledged' =>
  acknowledgement ? 'acknowledged' : result;

function describeCheck({ code, title, result, findings, runbook, acknowledgement }: Check): string {
  const lines = [`${result.toUpperCase().padEnd(8)} ${code}: ${title}`];
  for (const [remedy, group] of Map.groupBy(findings, (one) => one.remedy)) {
    for (const { node, namespace, path, message } of group)
      lines.push([node, namespace + path, message].filter(Boolean).join(': '));
    if (acknowledgement) continue;
    lines.push(`Remedy:  ${remedy}`);
    for (const { command } of group) if (command) lines.push(`Command: ${command}`);
  }
  if (acknowledgement) {
    const { acknowledged_by: name, acknowledged_at: time, expires_at: end, reason } = acknowledgement;
    lines.push(`Acknowledged by ${name} at ${time}${end ? `, until ${end}` : ''}: ${reason}`);
  } else if (findings[0]) lines.push(`Effect:  ${findings[0].effect}`, `Runbook: docs/${runbook}`);
  return lines.map(visibleLine).join('\n  ');
}

function describeChecks({ checks, error }: Checks): string {
  if (error !== undefined) return `UNKNOWN  ${visibleLine(error)}`;
  const passed = checks.filter(({ result }) => result === 'passed').map(describeCheck);
  const others = checks.filter(({ result }) => result !== 'passed').map(describeCheck);
  return [passed.join('\n'), ...others].filter(Boolean).join('\n\n');
}

/** It repeats the codes, since the checks can push the conditions off the screen. */
function countConditions({ conditions, error }: Conditions): string {
  const codes = visibleLine([...new Set(conditions.map(({ code }) => code))].join(', '));
  return String(conditions.length) + (error === undefined ? '' : ' known') + (codes && ` (${codes})`);
}

function countChecks(checks: readonly Check[]): string {
  const groups = [...Map.groupBy(checks, outcomeOf)];
  return groups.map(([outcome, { length }]) => `${String(length)} ${outcome}`).join(', ') || 'not run';
}

function resultOf(conditions: readonly Condition[], checks: readonly Check[], errors: readonly string[]): Result {
  const outcomes = checks.map(outcomeOf);
  if (conditions.some(({ status }) => status === 'active') || outcomes.includes('failed')) return 'failed';
  return conditions.length > 0 || errors.length > 0 || outcomes.includes('unknown') ? 'unknown' : 'passed';
}

const check: Command = {
  name: 'operator check',
  synopsis: 'Shows what is wrong, and whether the cluster is fit for production',
  usage: '[options]',
  help:
    'Lists the conditions of the whole cluster, and then the production checks, each with its remedy. The checks ' +
    'need read and sudo on sys/checks. Exit code: 0 if all passed or is acknowledged, 2 if something ' +
    'failed, 3 if nothing failed but something is unknown, 1 for an error.\n\n    $ vault operator check',
  http: true,
  output: 'format',
  setupFailureCode: 1,
  flags: [{ name: 'conditions-only', kind: 'bool', help: 'Leave out the production checks.' }],
  arguments: { min: 0, max: 0 },
  async run({ probe: { settings }, flags, print }) {
    const listed = await withErrorPrefix('Error reading the conditions', readConditions(settings), 1);
    const all = await withUnreachableNodes(listed, settings);
    const checked = flags.bool('conditions-only') ? undefined : await readChecks(settings);
    const { conditions, nodes } = all;
    const checks = checked?.checks ?? [];
    const errors = [all.error, checked?.error].filter((error) => error !== undefined);
    const result = resultOf(conditions, checks, errors);
    if (print.value({ result, conditions, checks, nodes, errors })) return EXIT_CODES[result];
    if (all.error === undefined && nodes.length === 0)
      print.line('Only this namespace and its descendants are checked.\n');
    print.line(`Conditions\n----------\n${describeConditions(all)}`);
    if (checked) print.line(`\nProduction checks\n-----------------\n${describeChecks(checked)}`);
    print.line(`\nResult: ${result}. Conditions: ${countConditions(all)}. Checks: ${countChecks(checks)}.`);
    return EXIT_CODES[result];
  },
};

export const checkCommands: readonly Command[] = [check, ...acknowledgeCommands];
