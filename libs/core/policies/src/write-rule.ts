import { hclText } from '@coffer/config';
import type { ControlGroup } from '@coffer/core-api';
import { CAPABILITIES } from './rule.ts';
import type { PathRule } from './rule.ts';

/** A rule as a policy says it. */
export function writeRule(rule: PathRule): string {
  const { allowedParameters, deniedParameters, requiredParameters, clientCidrs, expiresMs } = rule;
  const lines = [
    `capabilities = ${list(CAPABILITIES.filter((one) => rule.capabilities.has(one)))}`,
    ...parameters('allowed_parameters', allowedParameters),
    ...parameters('denied_parameters', deniedParameters),
    ...(requiredParameters?.length ? [`required_parameters = ${list(requiredParameters)}`] : []),
    ...(rule.subscribeEventTypes ? [`subscribe_event_types = ${list(rule.subscribeEventTypes)}`] : []),
    ...duration('min_wrapping_ttl', rule.minWrappingTtlSeconds),
    ...duration('max_wrapping_ttl', rule.maxWrappingTtlSeconds),
    ...(clientCidrs ? [`allowed_client_cidrs = ${list(clientCidrs)}`] : []),
    ...(rule.mfaMethods ? [`mfa_methods = ${list(rule.mfaMethods)}`] : []),
    ...(rule.controlGroup ? controlGroup(rule.controlGroup) : []),
    ...(expiresMs === undefined ? [] : [`expiration = ${hclText(new Date(expiresMs).toISOString())}`]),
  ];
  return `path ${hclText(rule.path)} {\n${lines.map((line) => `  ${line}\n`).join('')}}\n`;
}

/** Texts, numbers and truths as JSON has them are HCL, too. */
const list = (values: readonly unknown[]): string =>
  `[${values.map((value) => (typeof value === 'string' ? hclText(value) : JSON.stringify(value))).join(', ')}]`;

function parameters(name: string, values: PathRule['allowedParameters']): readonly string[] {
  if (!values || values.size === 0) return [];
  return [`${name} = {`, ...[...values].map(([parameter, own]) => `  ${hclText(parameter)} = ${list(own)}`), '}'];
}

function controlGroup({ ttlSeconds, factors }: ControlGroup): readonly string[] {
  const written = factors.flatMap(({ name, capabilities, groupNames, groupIds, approvals }) => [
    `  factor ${hclText(name)} {`,
    ...(capabilities ? [`    controlled_capabilities = ${list(capabilities)}`] : []),
    '    identity {',
    ...(groupNames.length > 0 ? [`      group_names = ${list(groupNames)}`] : []),
    ...(groupIds.length > 0 ? [`      group_ids = ${list(groupIds)}`] : []),
    `      approvals = ${String(approvals)}`,
    '    }',
    '  }',
  ]);
  return ['control_group = {', ...duration('  ttl', ttlSeconds), ...written, '}'];
}

const duration = (name: string, seconds: number | undefined): readonly string[] =>
  seconds === undefined ? [] : [`${name} = "${String(seconds)}s"`];
