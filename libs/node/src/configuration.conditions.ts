import type { NodeCondition } from './conditions/node-subject.ts';

export const protectionIgnored: NodeCondition = {
  code: 'protection-ignored',
  severity: 'warning',
  scope: 'node',
  effect: 'The node serves without a protection that its configuration asks for. A new node does not start with it.',
  remedy: 'Correct or remove the setting, and restart the node.',
  runbook: 'operations/runbooks.md#a-protection-in-the-configuration-is-ignored',
  detect: ({ parts }) => parts.deployment.ignoredProtections.map((message) => ({ message })),
};
