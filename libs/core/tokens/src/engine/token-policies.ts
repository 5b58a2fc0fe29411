import { matchesAny } from '@coffer/glob';
import { badRequest, policyNames } from '@coffer/sdk';
import type { TokenRole } from './role.ts';

export interface PolicyRequest {
  /** As sent. */
  readonly asked: readonly string[];
  readonly noDefaultPolicy: boolean;
  /** The parent's. */
  readonly inherited: readonly string[];
  readonly sudo: boolean;
  /** The caller is of a namespace above: its policies are others, whatever they are called. */
  readonly fromAbove?: boolean;
  readonly role: TokenRole | undefined;
}

/** Policies that nobody is given: they belong to tokens that the server makes for itself. */
const NOT_ASSIGNABLE: ReadonlySet<string> = new Set(['response-wrapping', 'control-group']);

/**
 * The policies of a new token, normalised. A role with lists decides by itself; otherwise a caller without sudo gives
 * no more than it has.
 *
 * @throws RequestError `bad-request`
 */
export function policiesForToken(request: PolicyRequest): readonly string[] {
  const { role, noDefaultPolicy, fromAbove } = request;
  const byCaller = fromAbove ? withDefault(request.asked, !noDefaultPolicy) : undefined;
  const chosen = role && hasLists(role) ? byRole(request, role) : (byCaller ?? byParent(request));
  const final = noDefaultPolicy ? chosen.filter((name) => name !== 'default') : chosen;
  const refused = final.find((name) => NOT_ASSIGNABLE.has(name));
  if (refused !== undefined) throw badRequest(`cannot assign policy "${refused}"`);
  return final;
}

/** Whether a role could give a token this policy, if its caller has it too. */
export function isAllowedByRole(role: TokenRole, policy: string): boolean {
  if (role.disallowedPolicies.includes(policy) || matchesAny(role.disallowedPolicyGlobs, policy)) return false;
  if (role.allowedPolicies.includes(policy) || matchesAny(role.allowedPolicyGlobs, policy)) return true;
  if (policy === 'default') return !role.parameters.noDefaultPolicy;
  return allowedPatternsOf(role).includes('*');
}

/** Returns the names and globs of a role's policies. A role that lists none allows those of its caller. */
export function allowedPatternsOf(role: TokenRole): readonly string[] {
  const listed = [...role.allowedPolicies, ...role.allowedPolicyGlobs];
  return listed.length > 0 ? listed : ['*'];
}

function hasLists(role: TokenRole): boolean {
  return (
    role.allowedPolicies.length > 0 ||
    role.disallowedPolicies.length > 0 ||
    role.allowedPolicyGlobs.length > 0 ||
    role.disallowedPolicyGlobs.length > 0
  );
}

function byRole({ asked, inherited, noDefaultPolicy }: PolicyRequest, role: TokenRole): readonly string[] {
  const addDefault =
    !noDefaultPolicy &&
    !role.parameters.noDefaultPolicy &&
    !role.disallowedPolicies.includes('default') &&
    !matchesAny(role.disallowedPolicyGlobs, 'default');
  const names = (list: readonly string[]): readonly string[] => withDefault(list, addDefault);
  let chosen = asked.length > 0 ? names(asked) : [];
  if (role.allowedPolicies.length > 0 || role.allowedPolicyGlobs.length > 0) {
    const allowed = names(role.allowedPolicies);
    if (chosen.length === 0) chosen = allowed;
    const known = new Set(allowed);
    const outside = chosen.some((name) => !known.has(name) && !matchesAny(role.allowedPolicyGlobs, name));
    if (outside) {
      throw badRequest(
        `token policies (${quoted(chosen)}) must be subset of the role's allowed policies (${quoted(allowed)}) or glob policies (${quoted(role.allowedPolicyGlobs)})`,
      );
    }
  } else if (chosen.length === 0) {
    chosen = names(inherited);
  }
  const disallowed = new Set(role.disallowedPolicies);
  const refused = chosen.find((name) => disallowed.has(name) || matchesAny(role.disallowedPolicyGlobs, name));
  if (refused !== undefined) throw badRequest(`token policy "${refused}" is disallowed by this role`);
  return chosen;
}

function byParent({ asked, inherited, noDefaultPolicy, sudo, role }: PolicyRequest): readonly string[] {
  const own = policyNames(inherited);
  const known = new Set(own);
  const addDefault = !noDefaultPolicy && !role?.parameters.noDefaultPolicy;
  if (asked.length === 0) return addDefault ? own : own.filter((name) => name !== 'default');
  const names = policyNames(asked);
  if (sudo) return withDefault(names, addDefault);
  if (names.some((name) => !known.has(name))) throw badRequest('child policies must be subset of parent');
  return withDefault(names, addDefault && known.has('default'));
}

/** A root token has no other policies. */
function withDefault(list: readonly string[], add: boolean): readonly string[] {
  const names = policyNames(list);
  if (names.includes('root')) return ['root'];
  return add ? policyNames([...names, 'default']) : names;
}

function quoted(names: readonly string[]): string {
  return `[${names.map((name) => `"${name}"`).join(' ')}]`;
}
