import { BlockReader, hclText } from '@coffer/config';
import type { HclItem, HclObject, HclValue } from '@coffer/config';
import { parseDurationSeconds, parseTruth } from '@coffer/kernel';

/** A setting or a block of a configuration, in one form for HCL and JSON. */
export interface Setting {
  readonly key: string;
  labels: readonly string[];
  value: HclValue | Setting[];
  /** `file:line` in Vault's configuration. */
  readonly origin: string;
}

/** Blocks with a type, which JSON writes as one more level of objects. */
const TYPED = [
  ...['storage', 'backend', 'ha_storage', 'ha_backend', 'listener', 'seal', 'service_registration'],
  ...['user_lockout', 'entropy', 'kms_library', 'initialize', 'audit'],
];
/** Blocks that HCL may write as `key = { … }` or as a list. */
const UNTYPED = ['telemetry', 'retry_join', 'profiling', 'inflight_requests_logging'];
/** Of several files, these add up; of all else, the last file's counts. */
const REPEATED = ['listener', 'seal', 'user_lockout', 'initialize', 'kms_library', 'audit'];
const SWITCHES = ['ui', 'disable_cache', 'raw_storage_endpoint', 'disable_sealwrap', 'enable_multiseal'];
const TTLS = ['default_lease_ttl', 'max_lease_ttl'];

const SECRET =
  /^(token|password|pin|connection_url|(leader|tls)_client_key|(secret|access|current|previous)_key|otlp_headers)$|_(secret|token|password)$/;
/** Such as `auto_join = "provider=aws secret_access_key=…"`, a URL with a password, or a key in PEM. */
const SECRET_VALUE = /(secret|password|token|api_key)\w*=|:\/\/[^/@\s]*:[^/@\s]*@|PRIVATE KEY/i;

/** @throws ConfigError */
export function settingsOf(file: string, body: HclObject, isTop = true): Setting[] {
  return body.items.flatMap((item: HclItem): Setting[] => {
    const { key, labels, value } = item;
    const origin = `${file}:${String(item.at.line)}`;
    if (value.kind === 'null') return [];
    if (isTop && TYPED.includes(key) && labels.length <= 1) {
      const blocks = new BlockReader(file, { ...body, items: [item] }).typedBlocks(key);
      return blocks.map((block) => ({ key, labels: [block.type], value: settingsOf(file, block.body, false), origin }));
    }
    const members = value.kind === 'list' ? value.items : [value];
    const bodies = members.filter((member) => member.kind === 'object');
    if (!(item.block || UNTYPED.includes(key)) || bodies.length !== members.length)
      return [{ key, labels, value, origin }];
    return bodies.map((inner) => ({ key, labels, value: settingsOf(file, inner, false), origin }));
  });
}

/** The value of a setting that is a string, a number or a boolean. */
export const textOf = (setting: Setting | undefined): string | undefined =>
  setting && 'value' in setting.value ? String(setting.value.value) : undefined;

export const membersOf = ({ value }: Setting): Setting[] => (Array.isArray(value) ? value : []);

export const isOn = (setting: Setting): boolean => parseTruth(textOf(setting) ?? '') === true;

/** Adds a later file to the earlier ones, as a server does that loads several. */
export function merged(earlier: readonly Setting[], later: readonly Setting[]): Setting[] {
  const seconds = (setting: Setting): number => parseDurationSeconds(textOf(setting) ?? '') ?? 0;
  const wins = (old: Setting, next: Setting): boolean =>
    textOf(next) === '' ||
    (SWITCHES.includes(old.key) && isOn(old)) ||
    (TTLS.includes(old.key) && seconds(old) > seconds(next));
  const competes = (a: Setting, b: Setting): boolean => a.key === b.key && !REPEATED.includes(a.key);
  const added = later.filter((next) => !earlier.some((old) => competes(old, next) && wins(old, next)));
  return [...earlier.filter((old) => !added.some((next) => competes(old, next))), ...added];
}

export const nameOf = ({ key, labels }: Setting): string => [keyText(key), ...labels.map(hclText)].join(' ');

const keyText = (key: string): string => (/^[A-Za-z_][\w.-]*$/.test(key) ? key : hclText(key));

function valueText(value: HclValue): string {
  switch (value.kind) {
    case 'string':
      return hclText(value.value);
    case 'number':
      return value.text;
    case 'bool':
      return String(value.value);
    case 'null':
      return '""';
    case 'list':
      return `[${value.items.map(valueText).join(', ')}]`;
    case 'object':
      return `{ ${value.items.map((item) => `${keyText(item.key)} = ${valueText(item.value)}`).join(', ')} }`;
  }
}

/** A line of HCL, and the setting that it belongs to. */
export interface Line {
  readonly text: string;
  /** From the outermost block to the setting itself. */
  readonly trail: readonly Setting[];
  readonly isSecret: boolean;
}

/** HCL with one setting on each line. */
export function linesOf(settings: readonly Setting[], outer: readonly Setting[] = []): readonly Line[] {
  const indent = '  '.repeat(outer.length);
  return settings.flatMap((setting) => {
    const trail = [...outer, setting];
    const line = (text: string, isSecret = false): Line => ({ text: indent + text, trail, isSecret });
    if (Array.isArray(setting.value))
      return [line(`${nameOf(setting)} {`), ...linesOf(setting.value, trail), line('}')];
    const value = valueText(setting.value);
    const isSecret = SECRET.test(setting.key) || SECRET_VALUE.test(value) || trail[0]?.key === 'initialize';
    return [line(`${keyText(setting.key)} = ${value}`, isSecret && setting.value.kind !== 'bool')];
  });
}
