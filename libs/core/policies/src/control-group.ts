import { ConfigError, itemsOnce } from '@coffer/config';
import type { HclItem, HclObject, HclValue } from '@coffer/config';
import type { ApprovalFactor, Capability, ControlGroup } from '@coffer/core-api';
import { parseDurationSeconds } from '@coffer/kernel';
import type { Warn } from '@coffer/sdk';

/** `write` stands for both, as Vault has it. */
const capabilitiesOf = (word: string): readonly string[] => (word === 'write' ? ['create', 'update'] : [word]);

/**
 * Reads `control_group`: a `ttl`, and each `factor "name"` with its `identity`.
 *
 * @param granted a factor can only be asked for what the rule grants
 * @param warn is told what has no effect
 * @throws ConfigError saying where, and what was expected
 */
export function parseControlGroup(value: HclValue, granted: ReadonlySet<Capability>, warn: Warn): ControlGroup {
  const body = objectOf(value, 'control_group');
  const factors: ApprovalFactor[] = [];
  let ttl: number | undefined;
  for (const item of body.items) {
    if (item.key === 'factor') factors.push(...factorsOf(item, granted, warn));
    else if (item.key === 'ttl' || item.key === 'max_ttl') ttl = secondsOf(item);
    else throw new ConfigError('policy', item.at, `control_group: invalid key "${item.key}": expected factor or ttl`);
  }
  if (factors.length === 0) throw new ConfigError('policy', body.at, 'control_group: expected factor "name" { … }');
  return { ...(ttl ? { ttlSeconds: ttl } : {}), factors };
}

/** `factor "a" { … }`, or in JSON `"factor": { "a": { … } }`. */
function factorsOf(
  { labels, value, at }: HclItem,
  granted: ReadonlySet<Capability>,
  warn: Warn,
): readonly ApprovalFactor[] {
  const [name, ...more] = labels;
  if (more.length > 0) throw new ConfigError('policy', at, 'factor: expected one name');
  if (name !== undefined) return [factorOf(name, objectOf(value, 'factor'), granted, warn)];
  const bodies = value.kind === 'list' ? value.items : [value];
  return bodies.flatMap((body) =>
    objectOf(body, 'factor').items.map((item) => factorOf(item.key, objectOf(item.value, 'factor'), granted, warn)),
  );
}

function factorOf(name: string, body: HclObject, granted: ReadonlySet<Capability>, warn: Warn): ApprovalFactor {
  const items = new Map(itemsOnce(body, 'policy').map((item) => [item.key, item.value]));
  const identity = items.get('identity');
  const controlled = items.get('controlled_capabilities');
  const other = body.items.find(({ key }) => key !== 'identity' && key !== 'controlled_capabilities');
  if (!identity || other)
    throw new ConfigError('policy', other?.at ?? body.at, `factor "${name}": expected identity { … }`);
  const capabilities = controlled && textsOf(controlled, 'controlled_capabilities').flatMap(capabilitiesOf);
  const beyond = capabilities?.find((capability) => !granted.has(capability as Capability));
  if (beyond !== undefined)
    throw new ConfigError('policy', controlled?.at, `factor "${name}": the rule does not grant "${beyond}"`);
  return {
    name,
    ...groupsOf(name, objectOf(identity, 'identity'), warn),
    ...(capabilities ? { capabilities: capabilities as readonly Capability[] } : {}),
  };
}

function groupsOf(
  name: string,
  body: HclObject,
  warn: Warn,
): Pick<ApprovalFactor, 'groupNames' | 'groupIds' | 'approvals'> {
  const found = { groupNames: [] as readonly string[], groupIds: [] as readonly string[], approvals: 1 };
  for (const { key, value, at } of itemsOnce(body, 'policy')) {
    const count = value.kind === 'number' || value.kind === 'string' ? Number(value.value) : 0;
    if (key === 'group_names') found.groupNames = textsOf(value, key);
    else if (key === 'group_ids') found.groupIds = textsOf(value, key);
    else if (key === 'approvals' && count >= 1 && Number.isInteger(count)) found.approvals = count;
    else if (key === 'self_authorization' && value.kind === 'bool') {
      if (value.value)
        warn(`factor "${name}": self_authorization has no effect: the requester's approval never counts`);
    } else
      throw new ConfigError(
        'policy',
        at,
        `factor "${name}": expected group_names, group_ids, or approvals of 1 or more`,
      );
  }
  if (found.groupNames.length + found.groupIds.length === 0)
    throw new ConfigError('policy', body.at, `factor "${name}": expected group_names or group_ids`);
  return found;
}

/** A block may come in a list, as JSON has it. */
function objectOf(value: HclValue, name: string): HclObject {
  const [only, ...more] = value.kind === 'list' ? value.items : [value];
  if (only?.kind !== 'object' || more.length > 0) throw new ConfigError('policy', value.at, `${name}: expected { … }`);
  return only;
}

function textsOf(value: HclValue, name: string): readonly string[] {
  const items = value.kind === 'list' ? value.items : [value];
  return items.map((item) => {
    if (item.kind !== 'string') throw new ConfigError('policy', item.at, `${name}: expected strings`);
    return item.value;
  });
}

function secondsOf({ key, value, at }: HclItem): number {
  const seconds =
    value.kind === 'number' ? value.value : value.kind === 'string' ? parseDurationSeconds(value.value) : undefined;
  if (seconds === undefined || seconds < 0) throw new ConfigError('policy', at, `${key}: expected a duration`);
  return seconds;
}

/** What rules of one path ask for together: all that any does, within the shortest time. */
export function allControlGroups(groups: readonly ControlGroup[]): ControlGroup | undefined {
  const [first, ...more] = groups;
  if (more.length === 0) return first;
  const ttl = groups.reduce((least, { ttlSeconds = least }) => Math.min(least, ttlSeconds), Number.POSITIVE_INFINITY);
  const factors = [
    ...new Map(groups.flatMap((group) => group.factors).map((one) => [JSON.stringify(one), one])).values(),
  ];
  return { factors, ...(ttl === Number.POSITIVE_INFINITY ? {} : { ttlSeconds: ttl }) };
}

/**
 * Adds up the control groups that apply to one request. The rules for two paths often name the same approvers for
 * different capabilities, and these are asked once.
 */
export function allApprovals(groups: readonly ControlGroup[]): ControlGroup | undefined {
  const all = allControlGroups(groups);
  if (!all || groups.length === 1) return all;
  const distinct = Map.groupBy(all.factors, (factor) => JSON.stringify({ ...factor, capabilities: undefined }));
  return { ...all, factors: [...distinct.values()].flatMap((alike) => alike.slice(0, 1)) };
}

/** What an operation has to be approved by; undefined: nobody. */
export function approvalFor(group: ControlGroup | undefined, capability: Capability): ControlGroup | undefined {
  const factors = group?.factors.filter(({ capabilities }) => capabilities?.includes(capability) ?? true) ?? [];
  return group && factors.length > 0 ? { ...group, factors } : undefined;
}

/** Whether others have to approve of one of `create` and `update` who need not approve of the other. */
export const tellsWritesApart = (group: ControlGroup | undefined): boolean =>
  group?.factors.some(
    ({ capabilities }) => capabilities && capabilities.includes('create') !== capabilities.includes('update'),
  ) ?? false;
