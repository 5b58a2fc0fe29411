/** The reference model: what a caller may do. It is written from the manual, and shares no code with the server. */
import { meetsParameters, meetsWrapping } from './constraints.mjs';
import { otherRequestsOf, spelledOut } from './other-paths.mjs';
import { forbids, has, isInForce, isUnusable, ranked, rulesFor, spellings } from './rules.mjs';

/**
 * @import {Request, Rule} from './rules.mjs'
 *
 * @typedef {{namespace: string, name: string, rules: Rule[], settings?: object}} Policy
 *
 * @typedef {object} Caller
 * @property {Policy[]} policies of its token, entity and groups
 * @property {Policy[][]} [limits] an agent's ceiling, and the rules of its token
 * @property {Caller} [creator] the token that created it
 * @property {boolean} [isDelegated] whether a token role or `sudo` was used to create it
 * @property {string[]} [restricting] the namespaces above the one that granted its creation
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

/** All of the decisions must hold. */
function all(decisions) {
  const joint = grant(
    mfaOf(decisions),
    decisions.flatMap(({ approvals }) => approvals),
  );
  return decisions.find(({ effect }) => effect === 'deny') ?? joint;
}

const needsApproval = ({ approval, controlled }, { operation }) =>
  approval && (controlled?.includes(operation) ?? true);

/** The result of the rules that share one path. */
function resultOf(merged, namespace, request, asVault) {
  if (has(merged, 'deny')) return deny('deny');
  if (merged.every((rule) => rule.capabilities.length === 0)) return deny('no-capabilities');
  const granting = merged.filter((rule) => has([rule], request.operation));
  if (granting.length === 0) return NOT_APPLICABLE;
  if (granting.every((rule) => rule.cidr === 'outside')) return deny('cidr');
  if (!meetsWrapping(merged, request, asVault)) return deny('wrapping');
  if (!meetsParameters(merged, request, asVault)) return deny('parameters');
  return grant(mfaOf(merged), merged.some((rule) => needsApproval(rule, request)) ? [namespace] : []);
}

/** The MFA of each rule down to the first that applies, and that rule's result. */
function restrictionsOf([merged, ...wider], resultFor) {
  if (!merged) return grant([]);
  const result = resultFor(merged);
  return result === NOT_APPLICABLE ? all([grant(mfaOf(merged)), restrictionsOf(wider, resultFor)]) : result;
}

/** A list also needs the methods of its other spelling. */
function mfaOfSpellings(rules, request) {
  const exact = rules.filter(({ path }) => spellings(request).includes(path));
  return mfaOf(exact.length > 0 ? exact : rulesFor(rules, request.path)[0]);
}

/** One namespace: the result of its most specific rule if that applies, and else its restrictions. */
function byOwnPath(namespace, rules, request, asVault) {
  const resultFor = (merged) => resultOf(merged, namespace, request, asVault);
  const [best] = ranked(rules, request, asVault);
  if (!best || resultFor(best) === NOT_APPLICABLE)
    return {
      applies: false,
      result: all(spellings(request).map((path) => restrictionsOf(rulesFor(rules, path), resultFor))),
    };
  return { applies: true, result: all([resultFor(best), grant(mfaOfSpellings(rules, request))]) };
}

const withoutParameters = (merged) =>
  merged.map((rule) => ({ ...rule, allowed: undefined, denied: undefined, required: [] }));
const withoutInput = (merged) => withoutParameters(merged).map((rule) => ({ ...rule, minWrap: 0, maxWrap: 0 }));

/** MFA, approval and CIDR blocks, down to the first rule that grants the request. A deny hides none of them. */
function conditionsIn([merged, ...wider], namespace, request) {
  if (!merged) return grant([]);
  const result = resultOf(withoutInput(merged), namespace, request, {});
  if (result.reason === 'cidr' || ['permit', 'conditional'].includes(result.effect)) return result;
  const approvals = result.reason && merged.some((rule) => needsApproval(rule, request)) ? [namespace] : [];
  return all([grant(mfaOf(merged), approvals), conditionsIn(wider, namespace, request)]);
}

/**
 * What the rules for another path add to a request.
 *
 * @param {import('./other-paths.mjs').OtherRequest} other
 * @returns {{result: Decision, isException?: boolean}} an exception from the granting rule lacks the capability
 */
function byOtherPath(namespace, rules, request, { request: there, obeys, hasOwnParameters, name }) {
  if (obeys === 'restrictions') return { result: byOwnPath(namespace, rules, there, {}).result };
  const matching = ranked(rules, request, {});
  const grantingAt = matching.findIndex((merged) => has(merged, request.operation) && !has(merged, 'deny'));
  const ownPatterns = grantingAt === -1 ? [] : matching.slice(grantingAt).map(([rule]) => rule.path);
  const [granting] = ownPatterns;
  const theirs = ranked(rules, there, {});
  const firstShared = theirs.find(([rule]) => ownPatterns.includes(rule.path));
  const coversBoth = granting !== undefined && firstShared?.[0].path === granting;
  const isOverridden = ([{ path }]) => {
    if (granting === undefined || coversBoth) return false;
    if (obeys === 'conditions') return granting === request.path;
    return spelledOut(granting, request.path, name) >= spelledOut(path, there.path, name);
  };
  const end = theirs.findIndex((merged) => merged === firstShared || isOverridden(merged));
  const narrower = end === -1 ? theirs : theirs.slice(0, end);
  const holding = coversBoth ? [...narrower, firstShared] : narrower;
  if (obeys === 'conditions') return { result: conditionsIn(holding, namespace, there) };
  const resultFor = (merged) =>
    resultOf(hasOwnParameters || merged === firstShared ? withoutParameters(merged) : merged, namespace, there, {});
  const isMeant = (merged) =>
    !has(firstShared, 'sudo') || merged.some(({ policy }) => firstShared.some((wide) => wide.policy === policy));
  const isException =
    coversBoth && narrower.length > 0 && isMeant(narrower[0]) && resultFor(narrower[0]) === NOT_APPLICABLE;
  const mfa = coversBoth && there.operation === 'list' ? mfaOfSpellings(rules, there) : [];
  return { result: all([restrictionsOf(holding, resultFor), grant(mfa)]), isException };
}

/** One namespace, with the rules for the other paths to the object. */
function byRules(namespace, rules, request, asVault) {
  const own = byOwnPath(namespace, rules, request, asVault);
  if (asVault.otherPaths) return own;
  const others = otherRequestsOf(request).map((other) => byOtherPath(namespace, rules, request, other));
  const result = all([own.result, ...others.map((other) => other.result)]);
  const isExcepted = result.effect !== 'deny' && others.some(({ isException }) => isException);
  return { applies: own.applies && !isExcepted, result };
}

/** A request must be allowed without and with the rules whose template value is unusable. */
function inNamespace(namespace, written, request, asVault) {
  const rules = written.filter(isInForce);
  // Read as text, a wildcard matches none of the test's requests.
  const asText = rules.filter(({ template }) => template?.kind !== 'wildcard');
  const variants = asVault.templateValues ? [asText] : [rules.filter((rule) => !isUnusable(rule)), asText, rules];
  const found = variants.map((variant) => byRules(namespace, variant, request, asVault));
  const denial = found.find(({ applies, result }) => applies && result.effect === 'deny');
  return denial ?? { applies: found.every(({ applies }) => applies), result: all(found.map(({ result }) => result)) };
}

/** Namespaces from the token's down: the first that applies decides, under the restrictions of those above it. */
function acrossNamespaces(policies, request, asVault = {}) {
  const passed = [];
  for (const namespace of new Set(policies.map((policy) => policy.namespace).sort())) {
    const own = policies.filter((policy) => policy.namespace === namespace);
    const rules = own.flatMap(({ name, rules }) => rules.map((rule) => ({ ...rule, policy: name })));
    const { applies, result } = inNamespace(namespace, rules, request, asVault);
    if (applies) return { applies, namespace, result: approvedIn(namespace, all([...passed, result])) };
    passed.push(result);
  }
  return { applies: false, result: all(passed) };
}

/** Only the namespace that grants a request can hold it for approval. */
const approvedIn = (namespace, decision) =>
  decision.approvals.every((each) => each === namespace) ? decision : deny('approval');

const creatorsOf = ({ creator }) => (creator ? [creator, ...creatorsOf(creator)] : []);

/** The creators that a token cannot exceed: those since the last delegation. */
const limitingCreators = ({ creator, isDelegated }, asVault = {}) =>
  creator && !isDelegated && !asVault.createdTokens ? [creator, ...limitingCreators(creator)] : [];

/** The sets of policies that must each grant a request, beside the caller's own. */
const limitsOf = (caller, asVault) => [
  ...(caller.limits ?? []),
  ...limitingCreators(caller, asVault).map(({ policies }) => policies),
];

const KEPT = ['path', 'template', 'expiration', 'capabilities', 'mfa', 'approval', 'controlled', 'cidr'];

/** Even a delegated token keeps the MFA, approval and CIDR conditions of a creator. */
function conditionsOf(creator, request) {
  const kept = (rules) =>
    rules.filter((rule) => !forbids(rule)).map((rule) => Object.fromEntries(KEPT.map((key) => [key, rule[key]])));
  return acrossNamespaces(
    creator.policies.map((policy) => ({ ...policy, rules: kept(policy.rules) })),
    request,
  ).result;
}

/**
 * Where a creator has conditions but no clear grant, the server may keep more of them than the model does.
 *
 * @param {Caller} caller
 * @param {Request} request
 */
export const mayBeStricter = (caller, request) =>
  creatorsOf(caller).some((creator) => {
    if (limitingCreators(caller).includes(creator)) return false;
    const { policies } = creator;
    const others = otherRequestsOf(request).map((other) => other.request);
    const matching = [request, ...others]
      .flatMap(spellings)
      .flatMap((path) => policies.flatMap(({ rules }) => rulesFor(rules, path).flat()));
    const hasConditions = matching.some(({ mfa, approval, cidr }) => mfa || approval || cidr);
    const { applies, result } = acrossNamespaces(policies, request);
    return hasConditions && (matching.some(forbids) || !applies || ['wrapping', 'parameters'].includes(result.reason));
  });

/** What holds for a request that needs no grant. @param {Caller} caller @param {Request} request @returns {Decision} */
export function restrictions(caller, request, asVault = {}) {
  if (caller.isWithdrawn) return deny('withdrawn');
  const { applies, namespace, result } = acrossNamespaces(caller.policies, request, asVault);
  const inherited = [caller, ...creatorsOf(caller)].flatMap(({ creator, restricting = [] }) => {
    if (!creator) return [];
    const above = [creator, ...limitingCreators(creator)].map(({ policies }) =>
      policies.filter((policy) => restricting.includes(policy.namespace)),
    );
    return [conditionsOf(creator, request), ...above.map((policies) => acrossNamespaces(policies, request).result)];
  });
  const limits = limitsOf(caller, asVault).map((policies) => acrossNamespaces(policies, request, asVault).result);
  const joint = all([result, ...limits, ...inherited]);
  return applies ? approvedIn(namespace, joint) : joint;
}

/** @param {Caller} caller @param {Request} request @returns {Decision} */
export function decide(caller, request, asVault = {}) {
  const found = [caller.policies, ...limitsOf(caller, asVault)].map((one) => acrossNamespaces(one, request, asVault));
  if (found.every(({ applies }) => applies)) return restrictions(caller, request, asVault);
  const denial = found[0].applies && found.find(({ applies, result }) => applies && result.effect === 'deny');
  return denial ? denial.result : NOT_APPLICABLE;
}

/** @param {Caller} caller @param {...Request} requests */
export const permits = (caller, ...requests) =>
  requests.every((request) => decide(caller, request).effect === 'permit');

/** @param {Caller} caller @param {...Request} requests */
export const isUnrestricted = (caller, ...requests) =>
  requests.every((request) => restrictions(caller, request).effect === 'permit');

/** The caller without its policies below the namespace that grants a route. @param {Caller} caller @param {Request} route */
export function via(caller, route) {
  const above = ({ namespace }) => caller.policies.filter((policy) => policy.namespace.length < namespace.length);
  const policies = caller.policies.filter((policy) => !permits({ policies: above(policy) }, route));
  return { ...caller, policies, creator: caller.creator && via(caller.creator, route) };
}

/** @param {Caller | undefined} caller @param {string} method @returns {boolean} whether any of its rules requires it */
export const isGuardedBy = (caller, method) =>
  caller !== undefined &&
  (caller.policies.some(({ rules }) => mfaOf(rules.filter(isInForce)).includes(method)) ||
    isGuardedBy(caller.creator, method));
