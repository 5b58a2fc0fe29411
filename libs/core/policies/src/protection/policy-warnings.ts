import type { Identity, Principal, Router, StepUpMfa } from '@coffer/core-api';
import { permits } from '@coffer/core-authorizer';
import { loopShare } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';
import type { NamespaceRef, Operation } from '@coffer/sdk';
import type { PathRule } from '../rule.ts';
import { visibleRoutes } from './lint-rules.ts';
import type { Finding } from './lint-rules.ts';
import { findGaps } from './gaps.ts';

export interface ProtectionDeps {
  readonly identity: Pick<Identity, 'hasApproverGroup'>;
  readonly mfa: () => Pick<StepUpMfa, 'hasMethod'>;
  readonly router: Pick<Router, 'route'>;
  readonly clock: Clock;
}

const FOLDERS = {
  group_names: 'identity/group/name/',
  group_ids: 'identity/group/id/',
  mfa_methods: 'identity/mfa/method/',
};

export interface Reference {
  readonly rule: PathRule;
  readonly key: keyof typeof FOLDERS;
  readonly name: string;
}

export const TOO_LARGE = 'too many rules to check for ways around their conditions: split the policy';

/** The approver groups and MFA methods that rules name. */
export function* referencesIn(rules: readonly PathRule[]): Generator<Reference> {
  for (const rule of rules) {
    for (const name of rule.mfaMethods ?? []) yield { rule, key: 'mfa_methods', name };
    for (const { groupNames, groupIds } of rule.controlGroup?.factors ?? []) {
      for (const name of groupNames) yield { rule, key: 'group_names', name };
      for (const name of groupIds) yield { rule, key: 'group_ids', name };
    }
  }
}

/** Each one that does not exist, at its first use. `folder` is the API path that would list it. */
export async function* unknownReferences(
  { identity, mfa }: ProtectionDeps,
  namespace: NamespaceRef,
  rules: readonly PathRule[],
): AsyncGenerator<Reference & { readonly folder: string; readonly text: string }> {
  const seen = new Set<string>();
  for (const { rule, key, name } of referencesIn(rules)) {
    if (seen.has(key + name)) continue;
    seen.add(key + name);
    await loopShare();
    const isMfa = key === 'mfa_methods';
    const exists = isMfa ? mfa().hasMethod(namespace, name) : identity.hasApproverGroup(namespace, key, name);
    if (await exists) continue;
    const effect = isMfa ? 'these requests are denied' : 'nobody approves through it';
    const text = `${key}: "${name}" does not exist, so ${effect}: create it, or correct the spelling and case`;
    yield { rule, key, name, folder: FOLDERS[key], text };
  }
}

/** Protection in a policy that does not protect. The author learns nothing of objects that it may not see. */
export async function protectionWarnings(
  deps: ProtectionDeps,
  namespace: NamespaceRef,
  { name: policy, rules }: { readonly name: string; readonly rules: readonly PathRule[] },
  principal: Principal,
): Promise<readonly Finding[]> {
  const routeOf = visibleRoutes(deps.router, namespace, principal);
  const may = (operation: Operation, path: string): boolean => permits({ principal }, { namespace, path, operation });
  const at = ({ line = 0, path }: PathRule, text: string): Finding => ({ line, text: `path "${path}": ${text}` });
  const gaps = await findGaps([{ name: policy, rules }], routeOf, deps.clock);
  const found = gaps?.map(({ guard, text }) => at(guard, text)) ?? [{ line: 1, text: TOO_LARGE }];
  for await (const { rule, key, folder, name, text } of unknownReferences(deps, namespace, rules))
    if (may('list', folder) || (key !== 'mfa_methods' && may('read', folder + name))) found.push(at(rule, text));
  return found;
}
