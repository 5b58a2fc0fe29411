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
