import type { HclItem, HclValue } from '@coffer/hcl';

const LABELS: ReadonlyMap<string, string> = new Map([
  ['control_group', 'Approval'],
  ['mfa_methods', 'MFA'],
  ['allowed_client_cidrs', 'Client addresses'],
  ['min_wrapping_ttl', 'Minimum wrapping TTL'],
  ['max_wrapping_ttl', 'Maximum wrapping TTL'],
  ['allowed_parameters', 'Allowed parameters'],
  ['denied_parameters', 'Denied parameters'],
  ['required_parameters', 'Required parameters'],
  ['subscribe_event_types', 'Event types'],
  ['expiration', 'Expires'],
]);
const NO_CONDITIONS: ReadonlySet<string> = new Set(['capabilities', 'policy', 'comment']);

/** The policy language takes one value in place of a list, and a list in place of one block. */
export const valuesOf = (value: HclValue): readonly HclValue[] =>
  value.kind === 'list' ? value.items.flatMap(valuesOf) : [value];

/** The attributes and blocks within a block. */
export const itemsOf = (value: HclValue): readonly HclItem[] =>
  valuesOf(value).flatMap((one) => (one.kind === 'object' ? one.items : []));

export const itemAt = (block: HclValue, key: string): HclItem | undefined =>
  itemsOf(block).find((item) => item.key === key);

/** The values that a block has under any of these keys. */
export const valuesAt = (block: HclValue, ...keys: readonly string[]): readonly HclValue[] =>
  itemsOf(block).flatMap(({ key, value }) => (keys.includes(key) ? valuesOf(value) : []));

/** A value on one line, without quotes. */
export function textOf(value: HclValue): string {
  if (value.kind === 'null') return 'null';
  if (value.kind === 'list') return value.items.map(textOf).join(', ');
  if (value.kind !== 'object') return String(value.value) || '""';
  return value.items
    .map(({ key, value: inner }) => (valuesOf(inner).length === 0 ? key : `${key} (${textOf(inner)})`))
    .join(', ');
}

function factorText(factor: HclValue): string {
  const identity = (...keys: readonly string[]): readonly string[] =>
    valuesAt(factor, 'identity')
      .flatMap((block) => valuesAt(block, ...keys))
      .map(textOf);
  const list = itemAt(factor, 'controlled_capabilities')?.value;
  const only = list && (textOf(list) ? ` (only to ${textOf(list)})` : ' (for no capability yet)');
  return `${identity('approvals')[0] ?? '1'} of ${identity('group_names', 'group_ids').join(' or ')}${only ?? ''}`;
}

export const factorsOf = (group: HclValue): readonly HclItem[] =>
  itemsOf(group)
    .filter(({ key }) => key === 'factor')
    .flatMap((item) => (item.labels.length > 0 ? item : itemsOf(item.value)));

function approvalText(group: HclValue): string {
  const factors = factorsOf(group);
  const ttl = valuesAt(group, 'ttl', 'max_ttl').at(-1);
  return factors.map(({ value }) => factorText(value)).join(' and ') + (ttl ? `, TTL ${textOf(ttl)}` : '');
}

/** All that a rule says beside its capabilities. An unknown key appears as written, and an empty one not at all. */
export const conditionsOf = (rule: HclValue): readonly string[] =>
  itemsOf(rule).flatMap(({ key, value }) => {
    const text = key === 'control_group' ? approvalText(value) : textOf(value);
    const isOff = text === '' || (key.endsWith('_ttl') && /^0+[a-z]*$/.test(text));
    return NO_CONDITIONS.has(key) || isOff ? [] : `${LABELS.get(key) ?? key}: ${text}`;
  });
