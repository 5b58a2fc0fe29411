import { visibleLine } from '@coffer/kernel';
import type { Command } from '../../command.ts';
import { withErrorPrefix } from '../../command-error.ts';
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

function resultOf({ conditions, error }: Conditions): Result {
  if (conditions.some(({ status }) => status === 'active')) return 'failed';
  return conditions.length > 0 || error !== undefined ? 'unknown' : 'passed';
}

const check: Command = {
  name: 'operator check',
  synopsis: 'Shows what is wrong, and whether the cluster is fit for production',
  usage: '[options]',
  help:
    'Lists the conditions of the whole cluster, each with its remedy. Exit code: 0 if all passed, 2 if something ' +
    'failed, 3 if nothing failed but something is unknown, 1 for an error.\n\n    $ vault operator check',
  http: true,
  output: 'format',
  setupFailureCode: 1,
  arguments: { min: 0, max: 0 },
  async run({ probe: { settings }, print }) {
    const listed = await withErrorPrefix('Error reading the conditions', readConditions(settings), 1);
    const all = await withUnreachableNodes(listed, settings);
    const result = resultOf(all);
    const { conditions, nodes, error } = all;
    if (!print.value({ result, conditions, nodes, errors: error === undefined ? [] : [error] }))
      print.line(`Conditions\n----------\n${describeConditions(all)}`);
    return EXIT_CODES[result];
  },
};

export const checkCommands: readonly Command[] = [check];
