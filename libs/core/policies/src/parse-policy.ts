import { ConfigError, itemsOnce, parseHclOrJson, plainValue } from '@coffer/config';
import type { HclItem, HclObject, HclValue, Position } from '@coffer/config';
import type { Capability } from '@coffer/core-api';
import { RequestError, badRequest, parseCidr } from '@coffer/sdk';
import { parseDurationSeconds } from '@coffer/kernel';
import { parseControlGroup } from './control-group.ts';
import { CAPABILITIES, DENY, isDeny } from './rule.ts';
import type { PathRule } from './rule.ts';
import { unknownPlaceholder } from './templates.ts';

export interface ParsedPolicy {
  readonly name: string;
  readonly rules: readonly PathRule[];
}

/** The older `policy = "write"` form. */
const OLDER: Readonly<Record<string, readonly Capability[]>> = {
  deny: ['deny'],
  read: ['read', 'list'],
  write: ['create', 'read', 'update', 'delete', 'list'],
  sudo: ['create', 'read', 'update', 'delete', 'list', 'sudo'],
};

/**
 * What OpenBao restricts a rule by, and nothing here enforces: a rule that says so would
 * grant more than its author meant.
 */
const NOT_ENFORCED = new Set(['pagination_limit', 'list_scan_response_keys_filter_path', 'response_keys_filter_path']);

const KNOWN = new Set([
  'comment',
  'policy',
  'capabilities',
  'allowed_parameters',
  'denied_parameters',
  'required_parameters',
  'min_wrapping_ttl',
  'max_wrapping_ttl',
  'expiration',
  'allowed_client_cidrs',
  'control_group',
  'subscribe_event_types',
  'mfa_methods',
]);

/** Blocks that may be repeated: they add up. */
const PARAMETER_BLOCKS = new Set(['allowed_parameters', 'denied_parameters']);

const RECOVER_WARNING = 'the capability "recover" grants nothing: sys/secrets/recover checks the other capabilities';

/** More than fit into the 1 MiB that Vault stores of a policy. A request may be compared with all of them. */
const RULES_MAX = 50_000;

/** What becomes of a rule that cannot be taken as it is written. */
type OnFault = (fault: ConfigError, path: string) => PathRule;

/**
 * Parses an ACL policy in HCL or JSON. All that it says is in force, or its rule has a warning, or it is rejected.
 *
 * @throws RequestError `bad-request`, saying where and what was expected
 */
export function parsePolicy(name: string, text: string): ParsedPolicy {
  try {
    const rules = rulesOf(text, (fault) => {
      throw fault;
    });
    if (rules.length > RULES_MAX)
      throw badRequest(`a policy can have at most ${String(RULES_MAX)} rules: split it into several policies`);
    for (const { rule, at } of rules) {
      const unknown = isDeny(rule) ? unknownPlaceholder(rule.path) : undefined;
      if (unknown !== undefined)
        throw new ConfigError(
          'policy',
          at,
          `path "${rule.path}": unknown template parameter "${unknown}", so the rule would deny nothing`,
        );
    }
    return { name, rules: rules.map(({ rule }) => rule) };
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    const { position: at, reason } = error;
    const detail = at && { type: 'policy-syntax', line: at.line, column: at.column, reason: reason.slice(0, 4096) };
    throw new RequestError('bad-request', `failed to parse policy: ${error.message}`, { detail });
  }
}

/**
 * Parses a policy that is stored already, maybe since a time when more was taken: a rule that is refused today denies
 * its path, and a text that cannot be read denies everything, so that its tokens can never do more than was meant.
 */
export function parseStoredPolicy(name: string, text: string): ParsedPolicy {
  try {
    return { name, rules: rulesOf(text, (_, path) => ({ path, capabilities: DENY })).map(({ rule }) => rule) };
  } catch (error) {
    if (error instanceof ConfigError) return { name, rules: [{ path: '*', reach: '*', capabilities: DENY }] };
    throw error;
  }
}

interface WrittenRule {
  readonly rule: PathRule;
  readonly at: Position;
}

function rulesOf(text: string, onFault: OnFault): readonly WrittenRule[] {
  return parseHclOrJson(text, 'policy').items.flatMap((item) => {
    if (item.key === 'path') return pathItems(item, onFault);
    if (item.key === 'name' && (item.value.kind === 'string' || item.value.kind === 'number')) return [];
    throw new ConfigError('policy', item.at, `invalid key "${item.key}": expected path`);
  });
}

/** `path "a" { … }`, or in JSON `"path": { "a": { … } }`, with a list of bodies, too. */
function pathItems(item: HclItem, onFault: OnFault): readonly WrittenRule[] {
  const { value, labels } = item;
  if (value.kind === 'list') return value.items.flatMap((inner) => pathItems({ ...item, value: inner }, onFault));
  if (value.kind !== 'object') throw new ConfigError('policy', item.at, 'expected a block: path "…" { … }');
  if (labels.length > 0) return rulesFor(labels, value, item.at, onFault);
  return value.items.flatMap((inner) => {
    const bodies = inner.value.kind === 'list' ? inner.value.items : [inner.value];
    if (bodies.length === 0) throw new ConfigError('policy', inner.at, 'expected a map of rules');
    return bodies.flatMap((body) => {
      if (body.kind !== 'object') throw new ConfigError('policy', body.at, 'expected a map of rules');
      return rulesFor([inner.key, ...inner.labels], body, inner.at, onFault);
    });
  });
}

/** @param paths one, if all is well */
function rulesFor(paths: readonly string[], body: HclObject, at: Position, onFault: OnFault): readonly WrittenRule[] {
  return paths.map((written) => {
    const path = written.startsWith('/') ? written.slice(1) : written;
    try {
      if (paths.length > 1)
        throw new ConfigError('policy', at, `path "${written}": expected one path and its rules, found several paths`);
      return { rule: { ...ruleOf(written, path, body), line: at.line }, at };
    } catch (error) {
      if (error instanceof ConfigError) return { rule: { ...onFault(error, path), line: at.line }, at };
      throw error;
    }
  });
}

function ruleOf(written: string, path: string, body: HclObject): PathRule {
  if (path.includes('+*'))
    throw new ConfigError('policy', body.at, `path "${written}": invalid use of wildcards ('+*' is forbidden)`);
  if (!hasBalancedTemplates(path))
    throw new ConfigError('policy', body.at, `path "${written}": unbalanced templating characters`);
  const values = valuesOf(written, body);
  const capabilities = capabilitiesOf(written, values);
  const min = ttlOf(values.get('min_wrapping_ttl'), 'min_wrapping_ttl');
  const max = ttlOf(values.get('max_wrapping_ttl'), 'max_wrapping_ttl');
  // A maximum of 0 is no limit.
  if (min && max && max < min && !capabilities.has('deny')) {
    throw new ConfigError(
      'policy',
      body.at,
      `path "${written}": max_wrapping_ttl cannot be less than min_wrapping_ttl`,
    );
  }
  const allowed = parametersOf(body, 'allowed_parameters');
  const denied = parametersOf(body, 'denied_parameters');
  const required = textsOf(values.get('required_parameters'), 'required_parameters');
  const eventTypes = textsOf(values.get('subscribe_event_types'), 'subscribe_event_types');
  const expires = expiryOf(values.get('expiration'));
  const warnings = capabilities.has('recover') ? [RECOVER_WARNING] : [];
  const group = values.get('control_group');
  const controlGroup = group && parseControlGroup(group, capabilities, (warning) => warnings.push(warning));
  const cidrs = cidrsOf(values.get('allowed_client_cidrs'), written, capabilities);
  const ending = expires === undefined ? {} : { expiresMs: expires };
  const mfaMethods = textsOf(values.get('mfa_methods'), 'mfa_methods');
  return {
    path,
    capabilities,
    ...(warnings.length > 0 ? { warnings } : {}),
    ...(cidrs ? { clientCidrs: cidrs } : {}),
    ...(controlGroup ? { controlGroup } : {}),
    ...(mfaMethods.length > 0 ? { mfaMethods } : {}),
    ...(allowed ? { allowedParameters: allowed } : {}),
    ...(denied ? { deniedParameters: denied } : {}),
    ...(required.length > 0 ? { requiredParameters: required.map(parameterName) } : {}),
    ...(eventTypes.length > 0 ? { subscribeEventTypes: eventTypes } : {}),
    ...(min === undefined ? {} : { minWrappingTtlSeconds: min }),
    ...(max === undefined ? {} : { maxWrappingTtlSeconds: max }),
    ...ending,
  };
}

function valuesOf(written: string, body: HclObject): ReadonlyMap<string, HclValue> {
  for (const item of body.items) {
    if (NOT_ENFORCED.has(item.key))
      throw new ConfigError('policy', item.at, `path "${written}": "${item.key}" is not supported: remove it`);
    if (!KNOWN.has(item.key)) {
      const expected = [...KNOWN].join(', ');
      throw new ConfigError('policy', item.at, `path "${written}": invalid key "${item.key}": expected ${expected}`);
    }
  }
  const items = body.items.filter(({ key }) => !PARAMETER_BLOCKS.has(key));
  return new Map(itemsOnce({ ...body, items }, 'policy').map(({ key, value }) => [key, value]));
}

/** Every `{{` has its `}}`, and none lies in another. */
function hasBalancedTemplates(path: string): boolean {
  return !/\{\{|\}\}/.test(path.replaceAll(/\{\{[^{}]*\}\}/g, ''));
}

function capabilitiesOf(path: string, values: ReadonlyMap<string, HclValue>): ReadonlySet<Capability> {
  const found = new Set<Capability>();
  const older = values.get('policy');
  if (older && !(older.kind === 'string' && older.value === '')) {
    const words = older.kind === 'string' && Object.hasOwn(OLDER, older.value) ? OLDER[older.value] : undefined;
    if (!words)
      throw new ConfigError('policy', older.at, `path "${path}": invalid policy: expected deny, read, write or sudo`);
    for (const word of words) found.add(word);
  }
  const listed = values.get('capabilities');
  for (const word of textsOf(listed, 'capabilities')) {
    const capability = CAPABILITIES.find((one) => one === word);
    if (!capability)
      throw new ConfigError(
        'policy',
        listed?.at,
        `path "${path}": invalid capability "${word}": expected ${CAPABILITIES.join(', ')}`,
      );
    // Vault reads no further.
    if (capability === 'deny') return DENY;
    found.add(capability);
  }
  return found.has('deny') ? DENY : found;
}

function textsOf(value: HclValue | undefined, name: string): readonly string[] {
  if (!value) return [];
  const items = value.kind === 'list' ? value.items : [value];
  return items.map((item) => {
    if (item.kind !== 'string') throw new ConfigError('policy', item.at, `${name}: expected strings`);
    return item.value;
  });
}

/** A deny for some clients alone would be read as one for the others. */
function cidrsOf(
  value: HclValue | undefined,
  path: string,
  capabilities: ReadonlySet<Capability>,
): readonly string[] | undefined {
  if (!value) return undefined;
  const name = 'allowed_client_cidrs';
  const cidrs = textsOf(value, name).map((text) => text.trim());
  const wrong = cidrs.find((text) => !parseCidr(text));
  if (wrong !== undefined || cidrs.length === 0) {
    const found = wrong === undefined ? 'none' : `"${wrong}"`;
    throw new ConfigError(
      'policy',
      value.at,
      `${name}: expected IP addresses or CIDR blocks like "10.0.0.0/8", found ${found}`,
    );
  }
  if (capabilities.has('deny'))
    throw new ConfigError('policy', value.at, `path "${path}": a deny rule applies to all clients: remove ${name}`);
  return cidrs;
}

function ttlOf(value: HclValue | undefined, name: string): number | undefined {
  if (!value) return undefined;
  const seconds =
    value.kind === 'number' ? value.value : value.kind === 'string' ? parseDurationSeconds(value.value) : undefined;
  if (seconds === undefined || seconds < 0) throw new ConfigError('policy', value.at, `${name}: expected a duration`);
  return seconds;
}

function expiryOf(value: HclValue | undefined): number | undefined {
  if (!value) return undefined;
  const at = value.kind === 'string' ? Date.parse(value.value) : Number.NaN;
  if (Number.isNaN(at)) throw new ConfigError('policy', value.at, 'expiration: expected a time in RFC 3339');
  return at;
}

/** Rules name parameters without regard to case. */
const parameterName = (written: string): string => written.toLowerCase();

function parametersOf(rule: HclObject, name: string): ReadonlyMap<string, readonly unknown[]> | undefined {
  const blocks = rule.items
    .filter(({ key }) => key === name)
    .flatMap((item) => itemsOnce({ ...rule, items: [item] }, 'policy'));
  if (blocks.length === 0) return undefined;
  const bodies = blocks.flatMap(({ value }) => (value.kind === 'list' ? value.items : [value]));
  const items = bodies.flatMap((body) => {
    if (body.kind !== 'object')
      throw new ConfigError('policy', body.at, 'expected a map of parameters to lists of values');
    return body.items;
  });
  const parameters = itemsOnce({ kind: 'object', items, at: rule.at }, 'policy', parameterName);
  return new Map(
    parameters.map((item) => {
      if (item.value.kind !== 'list')
        throw new ConfigError('policy', item.at, `parameter "${item.key}": expected a list of values`);
      return [parameterName(item.key), item.value.items.map((own) => plainValue(own, 'policy'))];
    }),
  );
}
