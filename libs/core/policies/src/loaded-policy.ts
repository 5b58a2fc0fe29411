import { decodeUtf8 } from '@coffer/kernel';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { StoredPolicy } from '@coffer/core-api';
import { DEFAULT_POLICY, RESPONSE_WRAPPING_POLICY } from './built-in-policies.ts';
import { parseStoredPolicy } from './parse-policy.ts';
import type { ParsedPolicy } from './parse-policy.ts';
import { withProjectGrants } from './project-grants.ts';
import { DENY } from './rule.ts';
import type { PathRule } from './rule.ts';
import { isTemplated } from './templates.ts';

/** A stored policy and its rules. They are parsed once, when first used: reads, lists and writes need only `stored`. */
export interface LoadedPolicy {
  /** Of this reading: another text is another number, even one of the same version and millisecond. */
  readonly reading: number;
  readonly stored: StoredPolicy;
  readonly parsed: ParsedPolicy;
  /** The rules that are the same for every caller, and the others. */
  readonly plainRules: readonly PathRule[];
  readonly templatedRules: readonly PathRule[];
  /** That of the program, where nobody has written another. */
  readonly isBuiltIn?: boolean;
}

export function newPolicy(namespaceId: string, name: string): StoredPolicy {
  return { name, namespaceId, text: '', version: 0, casRequired: false, expiresMs: 0, modifiedMs: 0 };
}

/** An upgrade must not widen a stored policy: see `StoredPolicy.supportsMfa`. */
function denyIfMfa(rule: PathRule): PathRule {
  if (!rule.mfaMethods) return rule;
  const { path, line, expiresMs } = rule;
  return {
    path,
    capabilities: DENY,
    ...(line === undefined ? {} : { line }),
    ...(expiresMs === undefined ? {} : { expiresMs }),
  };
}

const withWholeLists = (rule: PathRule): PathRule =>
  rule.allowedParameters ? { ...rule, comparesWholeLists: true } : rule;

let readings = 0;

type Rules = Pick<LoadedPolicy, 'parsed' | 'plainRules' | 'templatedRules'>;

function rulesOf(stored: StoredPolicy): Rules {
  const written = parseStoredPolicy(stored.name, stored.text);
  const rules = withProjectGrants(stored, stored.supportsMfa ? written.rules : written.rules.map(denyIfMfa));
  const parsed = { ...written, rules: stored.allowsListItems ? rules : rules.map(withWholeLists) };
  return {
    parsed,
    plainRules: parsed.rules.filter((rule) => !isTemplated(rule)),
    templatedRules: parsed.rules.filter(isTemplated),
  };
}

export function load(stored: StoredPolicy): LoadedPolicy {
  let rules: Rules | undefined;
  const parsedOnce = (): Rules => (rules ??= rulesOf(stored));
  return Object.freeze({
    reading: ++readings,
    stored: Object.freeze(stored),
    get parsed() {
      return parsedOnce().parsed;
    },
    get plainRules() {
      return parsedOnce().plainRules;
    },
    get templatedRules() {
      return parsedOnce().templatedRules;
    },
  });
}

/** A policy as it would be if this text were written now. */
export const loadChanged = (stored: StoredPolicy, text: string): LoadedPolicy =>
  load({ ...stored, text, supportsMfa: true, allowsListItems: true });

export const parseLoaded = (bytes: Uint8Array): LoadedPolicy => load(JSON.parse(decodeUtf8(bytes)) as StoredPolicy);

const DEFAULT: LoadedPolicy = load({ ...newPolicy('root', 'default'), text: DEFAULT_POLICY, version: 1 });

/** Other namespaces than the root have the default policy as it is built in, until somebody writes another one. */
export function builtIn(namespaceId: string, name: string): LoadedPolicy | undefined {
  if (name !== 'default' || namespaceId === ROOT_NAMESPACE.id) return undefined;
  return { ...DEFAULT, isBuiltIn: true, stored: { ...DEFAULT.stored, namespaceId } };
}

export const WRAPPING: LoadedPolicy = load({
  ...newPolicy('root', 'response-wrapping'),
  text: RESPONSE_WRAPPING_POLICY,
  version: 1,
});
