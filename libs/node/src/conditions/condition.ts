import type { ConditionInfo, Finding } from '@coffer/core-api';
import type { conditionShape } from '@coffer/core-system';
import { shellWord } from '@coffer/kernel';
import type { Infer } from '@coffer/sdk';

/** A finding with its type. Nodes send it to each other as JSON. */
export interface Condition extends Finding {
  readonly type: ConditionInfo;
}

export type ConditionData = Infer<typeof conditionShape>;

function commandLine({ command, namespace }: Condition): string {
  if (!command) return '';
  const [program, ...args] = command;
  const flags = namespace?.path && program.startsWith('coffer ') ? [`-namespace=${namespace.path}`] : [];
  return [program, ...[...flags, ...args].map(shellWord)].join(' ');
}

/** A condition as the API and the log show it. */
export function conditionData(condition: Condition): ConditionData {
  const { type, message, remedy, namespace, path, node, sinceMs, isUnknown } = condition;
  return {
    code: type.code,
    status: isUnknown ? 'unknown' : 'active',
    severity: type.severity,
    scope: type.scope,
    node: node ?? '',
    namespace: namespace?.path ?? '',
    path: path ?? '',
    since: sinceMs === undefined ? null : new Date(sinceMs).toISOString(),
    message,
    effect: type.effect,
    remedy: remedy ?? type.remedy,
    command: commandLine(condition),
    runbook: type.runbook,
  };
}

const PER_CODE_MAX = 100;

/** Keeps the first conditions of each code, and one that counts the rest. */
export function limited(conditions: readonly Condition[]): readonly Condition[] {
  return [...Map.groupBy(conditions, ({ type }) => type.code).values()].flatMap((all) => {
    const rest = all.slice(PER_CODE_MAX);
    if (!rest[0]) return all;
    const message = `${String(rest.length)} more with this code are not listed.`;
    const isUnknown = rest.every((condition) => condition.isUnknown);
    return [...all.slice(0, PER_CODE_MAX), { type: rest[0].type, message, isUnknown }];
  });
}
