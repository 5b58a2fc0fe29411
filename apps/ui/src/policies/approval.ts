/* Reads and writes a rule's control group, if it is simple enough for a form. */
import { hclText } from '@coffer/hcl';
import { itemAt, itemsOf, textOf, valuesAt } from './conditions.ts';
import { WRITES, around, controlledBy, listText, replaced } from './rules.ts';
import type { WrittenRule } from './rules.ts';

export interface Approval {
  readonly factor: string;
  readonly groups: readonly string[];
  readonly approvals: string;
  /** Undefined for all capabilities. */
  readonly controlled: readonly string[] | undefined;
}

export const writesOf = ({ capabilities }: WrittenRule): readonly string[] =>
  capabilities.filter((capability) => WRITES.includes(capability));

/** The rule's approval, or the defaults of a new one; undefined if a form would lose a part of it. */
export function approvalOf(rule: WrittenRule): Approval | undefined {
  const controlled = writesOf(rule).length > 0 ? writesOf(rule) : undefined;
  if (!rule.controlGroup) return { factor: 'approvers', groups: [], approvals: '1', controlled };
  const [factor, ...others] = itemsOf(rule.controlGroup.value).filter(({ key }) => key === 'factor');
  const identity = factor && itemAt(factor.value, 'identity')?.value;
  if (!identity || !factor.labels[0] || others.length > 0 || itemAt(identity, 'group_ids')) return undefined;
  const list = itemAt(factor.value, 'controlled_capabilities')?.value;
  return {
    factor: factor.labels[0],
    groups: valuesAt(identity, 'group_names').map(textOf),
    approvals: valuesAt(identity, 'approvals').map(textOf)[0] ?? '1',
    controlled: list && controlledBy(list),
  };
}

/** The text with this approval in a rule. An existing control group keeps its TTL. */
export function withApproval(text: string, { block, controlGroup }: WrittenRule, approval: Approval): string {
  const factor = [
    `factor ${hclText(approval.factor)} {`,
    ...(approval.controlled ? [`  controlled_capabilities = ${listText(approval.controlled)}`] : []),
    '  identity {',
    `    group_names = ${listText(approval.groups)}`,
    `    approvals   = ${approval.approvals}`,
    '  }',
    '}',
  ].join('\n    ');
  const former = controlGroup && itemAt(controlGroup.value, 'factor');
  if (former) return replaced(text, former.at, factor);
  if (!block) return text;
  const brace = text.length - around(text, block)[1].length - 1;
  return `${text.slice(0, brace).trimEnd()}\n  control_group = {\n    ${factor}\n  }\n${text.slice(brace)}`;
}

export const withoutApproval = (text: string, { controlGroup }: WrittenRule): string =>
  controlGroup ? replaced(text, controlGroup.at, '') : text;
