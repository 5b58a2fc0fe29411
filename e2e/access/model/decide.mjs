/** The reference model: what a caller may do. It is written from the manual, and shares no code with the server. */
import { meetsParameters, meetsWrapping } from './constraints.mjs';
import { has, ranked, rulesFor, spellings } from './rules.mjs';

/**
 * @import {Request, Rule} from './rules.mjs'
 *
 * @typedef {{namespace: string, name: string, rules: Rule[]}} Policy
 *
 * @typedef {object} Caller
 * @property {string} namespace of its token
 * @property {Policy[]} policies of its token, entity and groups
 * @property {Caller} [creator] the token that created it
 * @property {boolean} [isWithdrawn]
 *
 * @typedef {object} Decision
 * @property {'permit' | 'conditional' | 'deny' | 'not-applicable'} effect
 * @property {string} [reason] of a denial
 * @property {string[]} mfa
 * @property {string[]} approvals the namespaces whose managers must approve
 */

const NOT_APPLICABLE = { effect: 'not-applicable', mfa: [], approvals: [] };
const deny = (reason) => ({ effect: 'deny', reason, mfa: [], approvals: [] });
const grant = (mfa, approvals = []) => ({
  effect: mfa.length + approvals.length > 0 ? 'conditional' : 'permit',
  mfa: [...new Set(mfa)],
  approvals: [...new Set(approvals)],
});
const mfaOf = (rules = []) => rules.flatMap((rule) => rule.mfa ?? []);

/** All of the decisions must hold. Approvals of two namespaces are not combined. */
function all(decisions) {
  const joint = grant(
    mfaOf(decisions),
    decisions.flatMap(({ approvals }) => approvals),
  );
  return decisions.find(({ effect }) => effect === 'deny') ?? (joint.approvals.length > 1 ? deny('approval') : joint);
}

/** The result of the rules that share one path. */
function resultOf(merged, namespace, request, asVault) {
  if (has(merged, 'deny')) return deny('deny');
  if (merged.every((rule) => rule.capabilities.length === 0)) return deny('no-capabilities');
  const granting = merged.filter((rule) => has([rule], request.operation));
  if (granting.length === 0) return NOT_APPLICABLE;
  if (granting.every((rule) => rule.cidr === 'outside')) return deny('cidr');
  if (!meetsWrapping(merged, request, asVault)) return deny('wrapping');
  if (!meetsParameters(merged, request, asVault)) return deny('parameters');
  return grant(mfaOf(merged), merged.some((rule) => rule.approval) ? [namespace] : []);
}

/** One namespace: whether its most specific rule applies, and the restrictions down to the first rule that does. */
function inNamespace(namespace, rules, request, asVault) {
  // A list also needs the methods of its other spelling.
  const exact = rules.filter(({ path }) => spellings(request).includes(path));
  const mfa = mfaOf(exact.length > 0 ? exact : rulesFor(rules, request.path)[0]);
  for (const [rank, merged] of ranked(rules, request, asVault).entries()) {
    const result = resultOf(merged, namespace, request, asVault);
    if (result !== NOT_APPLICABLE) return { applies: rank === 0, result: all([result, grant(mfa)]) };
    mfa.push(...mfaOf(merged));
  }
  return { applies: false, result: grant(mfa) };
}

/** Namespaces from the token's down: the first that applies decides, under the restrictions of those above it. */
function acrossNamespaces(policies, request, asVault, evaluate = inNamespace) {
  const passed = [];
  for (const namespace of new Set(policies.map((policy) => policy.namespace).sort())) {
    if (!request.path.startsWith(namespace)) continue;
    const rules = policies.flatMap((policy) => (policy.namespace === namespace ? policy.rules : []));
    const { applies, result } = evaluate(namespace, rules, request, asVault);
    if (applies)
      return { applies, result: all(passed).approvals.length > 0 ? deny('approval') : all([...passed, result]) };
    passed.push(result);
  }
  return { applies: false, result: all(passed) };
}

/** As `inNamespace`, with only the MFA, approval and CIDR conditions. Only a grant ends the search for them. */
function conditionsIn(namespace, rules, request) {
  const { applies, result } = inNamespace(namespace, rules, request, {});
  const conditions = rules
    .filter((rule) => rule.capabilities.length > 0 && !has([rule], 'deny'))
    .map(({ path, capabilities, mfa, approval, cidr }) => ({ path, capabilities, mfa, approval, cidr }));
  return {
    applies: applies && result.effect !== 'deny',
    result: inNamespace(namespace, conditions, request, {}).result,
  };
}

/** A created token keeps the conditions of all its creators. */
const inherited = ({ creator }, request) =>
  creator ? [acrossNamespaces(creator.policies, request, {}, conditionsIn).result, ...inherited(creator, request)] : [];

/** What holds for a request that needs no grant. @param {Caller} caller @param {Request} request @returns {Decision} */
export function restrictions(caller, request, asVault = {}) {
  if (caller.isWithdrawn) return deny('withdrawn');
  const result = all([acrossNamespaces(caller.policies, request, asVault).result, ...inherited(caller, request)]);
  return result.approvals.every((namespace) => namespace.startsWith(caller.namespace)) ? result : deny('approval');
}

/** @param {Caller} caller @param {Request} request @returns {Decision} */
export const decide = (caller, request, asVault = {}) =>
  acrossNamespaces(caller.policies, request, asVault).applies ? restrictions(caller, request, asVault) : NOT_APPLICABLE;

/** @param {Caller} caller @param {...Request} requests */
export const permits = (caller, ...requests) =>
  requests.every((request) => decide(caller, request).effect === 'permit');

/** @param {Caller} caller @param {...Request} requests */
export const isUnrestricted = (caller, ...requests) =>
  requests.every((request) => restrictions(caller, request).effect === 'permit');

/** The caller without its policies below the namespace that grants a route. @param {Caller} caller @param {Request} route */
export function via(caller, route) {
  const above = ({ namespace }) => caller.policies.filter((policy) => policy.namespace.length < namespace.length);
  const policies = caller.policies.filter(
    (policy) => !permits({ namespace: caller.namespace, policies: above(policy) }, route),
  );
  return { ...caller, policies, creator: caller.creator && via(caller.creator, route) };
}

/** @param {Caller | undefined} caller @param {string} method @returns {boolean} whether any of its rules requires it */
export const isGuardedBy = (caller, method) =>
  caller !== undefined &&
  (caller.policies.some(({ rules }) => mfaOf(rules).includes(method)) || isGuardedBy(caller.creator, method));
