import type { Capability } from '@coffer/core-api';
import { RuleTable } from '@coffer/core-policies';
import type { ParsedPolicy, PathRule, Permission } from '@coffer/core-policies';

/** A folder whose listing the compatibility rule `list-rules` authorizes differently. */
export interface ListDifference {
  /** One policy, or two that differ only when a token has both. */
  readonly policies: readonly string[];
  readonly folder: string;
  readonly legacy: ListGrant;
  readonly current: ListGrant;
}

/** The path of the rule that decides, and what it grants of `list` and `scan`, as text. */
export interface ListGrant {
  readonly rule: string;
  readonly grants: string;
}

/** Rules with the same path and the same effect on lists. */
interface RuleGroup {
  readonly rule: PathRule;
  /** The path up to its first wildcard. */
  readonly prefix: string;
  readonly policies: Set<ParsedPolicy>;
}

const tableOf = (policies: readonly ParsedPolicy[]): RuleTable =>
  new RuleTable(
    policies.flatMap(({ name, rules }) => rules.map((rule) => ({ policy: { name, namespaceId: '' }, rule }))),
  );

/** Those of the paths on which a policy grants one of their capabilities, but not `sudo`. */
export function grantedWithoutSudo(
  policy: ParsedPolicy,
  paths: ReadonlyMap<string, readonly Capability[]>,
): readonly string[] {
  const table = tableOf([policy]);
  return [...paths].flatMap(([path, wanted]) => {
    const found = table.find(path, true);
    if (!found || found.denied || found.capabilities.has('sudo')) return [];
    return wanted.some((capability) => found.capabilities.has(capability)) ? [path] : [];
  });
}

/** A rule's path, with its templates and `+` segments replaced by the names at the same places in `other`. */
export function filledFrom(path: string, other: string): string {
  const names = other.split('/');
  const fill = (part: string, at: number): string => {
    const name = names[at];
    const isVariable = part === '+' || part.includes('{{');
    return isVariable && name && !/[+*]/.test(name) ? name + (part.endsWith('*') ? '*' : '') : part;
  };
  return path.split('/').map(fill).join('/');
}

/** For the policies of one namespace, alone and in pairs. A template may stand for any name that another rule has. */
export function listDifferences(policies: readonly ParsedPolicy[]): readonly ListDifference[] {
  const paths = [...new Set(policies.flatMap(({ rules }) => rules.map(({ path }) => path)))];
  const instancesOf = (rule: PathRule): readonly PathRule[] => {
    if (!rule.path.includes('{{')) return [rule];
    const prefix = rule.path.replace(/(?:\{\{|\+).*/s, '');
    const filled = paths.filter((path) => path.startsWith(prefix)).map((path) => filledFrom(rule.path, path));
    return [...new Set(filled)].map((path) => ({ ...rule, path }));
  };
  const instantiated = policies.map((policy) => ({ ...policy, rules: policy.rules.flatMap(instancesOf) }));
  const all = [instantiated, policies].flatMap(literalDifferences);
  return [...new Map(all.map((each) => [JSON.stringify([each.folder, each.policies]), each])).values()];
}

function literalDifferences(policies: readonly ParsedPolicy[]): readonly ListDifference[] {
  const found = new Map<string, ListDifference>();
  const keyOf = (folder: string, held: readonly ParsedPolicy[]): string =>
    JSON.stringify([folder, held.map(({ name }) => name).sort()]);
  const record = (folder: string, held: readonly ParsedPolicy[]): boolean => {
    const difference = differenceAt(folder, held);
    if (difference) found.set(keyOf(folder, held), difference);
    return difference !== undefined;
  };
  for (const policy of policies) for (const [folder] of conflicts([policy])) record(folder, [policy]);
  for (const [folder, first, second] of conflicts(policies)) {
    const others = (group: RuleGroup): ParsedPolicy[] =>
      [...group.policies].filter((policy) => !found.has(keyOf(folder, [policy])));
    // Each policy is named with one partner: all pairs could be millions.
    for (const [own, partners] of [
      [others(first), others(second)],
      [others(second), others(first)],
    ] as const)
      for (const policy of own) partners.some((partner) => partner !== policy && record(folder, [policy, partner]));
  }
  return [...found.values()];
}

/** Folders at which two rules would differ if there were no others. */
function* conflicts(policies: readonly ParsedPolicy[]): Generator<readonly [string, RuleGroup, RuleGroup]> {
  const groups = groupsOf(policies);
  for (const [index, first] of groups.entries()) {
    // They are sorted, and two rules overlap only if one's prefix begins with the other's.
    for (let next = index + 1; next < groups.length; next++) {
      const second = groups[next];
      if (!second?.prefix.startsWith(first.prefix)) break;
      const [a, b] = [first.rule, second.rule];
      for (const folder of new Set([...foldersOf(a.path, b.path), ...foldersOf(b.path, a.path)]))
        if (differenceAt(folder, [{ name: '', rules: [a, b] }])) yield [folder, first, second];
    }
  }
}

function groupsOf(policies: readonly ParsedPolicy[]): readonly RuleGroup[] {
  const groups = new Map<string, RuleGroup>();
  for (const policy of policies)
    for (const rule of policy.rules) {
      const key = JSON.stringify([rule.path, [...rule.capabilities].sort(), rule.clientCidrs, grantsOf(rule)]);
      const group = groups.get(key) ?? { rule, prefix: rule.path.replace(/[+*].*/s, ''), policies: new Set() };
      group.policies.add(policy);
      groups.set(key, group);
    }
  return [...groups.values()].sort((a, b) => Number(a.prefix > b.prefix) - Number(a.prefix < b.prefix));
}

/** Where a rule matches only one of a folder's two forms. Its `+` segments take their names from the other rule. */
function foldersOf(path: string, other: string): readonly string[] {
  const names = other.replace(/\*$/, '').split('/');
  const parts = path
    .replace(/\*$/, '')
    .split('/')
    .map((part, at) => (part === '+' ? names[at] || part : part));
  return [parts, parts.slice(0, -1)].filter((folder) => folder.at(-1)).map((folder) => `${folder.join('/')}/`);
}

function differenceAt(folder: string, policies: readonly ParsedPolicy[]): ListDifference | undefined {
  const table = tableOf(policies);
  const grantWith = (isLegacy: boolean): ListGrant => {
    const permission = table.find(folder, true, () => isLegacy);
    const rule = permission?.path ?? '';
    const grants = permission && !permission.denied ? grantsOf(permission) : NOTHING;
    if (grants === NOTHING) return { rule, grants };
    const blocks = policies.flatMap(({ rules }) =>
      rules.flatMap((each) => (each.path === rule && each.clientCidrs) || []),
    );
    const sudo = SUDO_LISTS.test(folder) && permission?.capabilities.has('sudo') ? ' with sudo' : '';
    return { rule, grants: grants + sudo + (blocks.length > 0 ? ` from ${blocks.sort().join(', ')}` : '') };
  };
  const [legacy, current] = [grantWith(true), grantWith(false)];
  if (legacy.grants === current.grants) return undefined;
  return { policies: policies.map(({ name }) => name).sort(), folder, legacy, current };
}

/** Where a list may need `sudo`. */
const SUDO_LISTS = /(^|\/)(sys|auth\/token)\//;
const NOTHING = 'neither list nor scan';

function grantsOf({
  capabilities,
  controlGroup,
  minWrappingTtlSeconds,
  maxWrappingTtlSeconds,
}: PathRule | Permission): string {
  if (!capabilities.has('list') && !capabilities.has('scan')) return NOTHING;
  const granted = (['list', 'scan'] as const).filter((capability) => capabilities.has(capability)).join(' and ');
  const wrapping = minWrappingTtlSeconds || maxWrappingTtlSeconds ? ' with response wrapping' : '';
  return granted + wrapping + (controlGroup ? ' after approval' : '');
}
