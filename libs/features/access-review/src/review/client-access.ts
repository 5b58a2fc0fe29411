import type { Access, DecidingRule, Grant, Principal, RuleSource, StepUpMfa } from '@coffer/core-api';
import { isGrant } from '@coffer/core-authorizer';
import type { AppliedPolicy, TracedAccess, TracedDecision } from '@coffer/core-policies/analysis';
import { TRACE, policiesIn } from '@coffer/core-policies/analysis';
import { foldName, isAllowedFrom } from '@coffer/sdk';
import { canonical, predict } from '../predict.ts';
import type { Client } from './client.ts';
import type { ReviewedCapability, RowGrant } from './review-schema.ts';
import { ruleConditions } from './row-conditions.ts';
import type { Condition } from './row-conditions.ts';
import type { Simulation } from './simulation.ts';
import type { Target } from './targets.ts';

/** A capability that a client has at a path. */
export interface Granted {
  readonly capability: ReviewedCapability;
  readonly access: TracedAccess;
  readonly decision: Grant;
  readonly traced: TracedDecision;
  readonly conditions: readonly Condition[];
}

/** What gives a client a policy. */
export type Source = Pick<RowGrant, 'source' | 'group' | 'via'>;

const NO_ROUTES: Principal['router'] = { route: () => undefined };

/** Asks the access decision what one client could do, from any address and with any parameters. */
export class ClientAccess {
  readonly client: Client;
  readonly principal: Principal;
  /** Shared by its rows. */
  readonly sources = new Map<RuleSource, readonly Source[]>();
  readonly #simulation: Simulation;
  readonly #mfa: StepUpMfa;
  #policies: readonly AppliedPolicy[] | undefined;

  constructor(simulation: Simulation, mfa: StepUpMfa, client: Client, principal: Principal) {
    this.#simulation = simulation;
    this.#mfa = mfa;
    this.client = client;
    this.principal = principal;
  }

  /** Also those of its ceiling and of its creators. */
  get policies(): readonly AppliedPolicy[] {
    return (this.#policies ??= policiesIn(this.principal.acl));
  }

  get isRoot(): boolean {
    return this.policies.length === 0 && this.principal.acl.describe().root;
  }

  async at(target: Target, sudo?: boolean): Promise<readonly Granted[]> {
    const { namespace, path, pattern, capabilities } = target;
    const { token, acl } = this.principal;
    // An agent's token is valid only in the namespace of its issuer profile.
    if (token.limits && token.namespace.id !== namespace.id) return [];
    const router = pattern === namespace.path + path ? this.principal.router : NO_ROUTES;
    const found: Granted[] = [];
    for (const [capability, access] of await this.#requestsAt(target)) {
      const { operation, storedPaths } = access;
      const traced: TracedDecision = acl.decide(access);
      if (!isGrant(traced)) continue;
      const eventType = capability === 'subscribe' ? '*' : undefined;
      const request = { namespace, path: access.path, operation, eventType, sudo, storedPaths, anyInput: true };
      const decision = await this.#fromAnyAddress(request, traced, router);
      if (!decision) continue;
      const conditions = [...ruleConditions(decision, traced, capability)];
      const obstacle =
        decision.effect === 'conditional' &&
        decision.mfaMethods.length > 0 &&
        this.client.entityId &&
        (await this.#mfa.obstacleTo({ ...token, entityId: this.client.entityId, required: decision.mfaMethods }));
      if (obstacle) conditions.push(['mfa', `not possible now: ${obstacle}`]);
      found.push({ capability, access, decision, traced, conditions });
    }
    const withSudo = capabilities.includes('sudo') && found.find(({ decision }) => decision.sudo);
    return withSudo ? [...found, { ...withSudo, capability: 'sudo' }] : found;
  }

  /** CIDR blocks nest. So if some have an address in common, the address of the smallest one is such an address. */
  async #fromAnyAddress(
    request: Access,
    { rules = [] }: TracedDecision,
    router: Principal['router'],
  ): Promise<Grant | undefined> {
    const { token } = this.principal;
    const blocks = rules.flatMap(({ sources = [] }) => sources.flatMap(({ clientCidrs = [] }) => clientCidrs));
    const addresses = (blocks.length > 0 ? [...blocks, ...token.boundCidrs] : [])
      .map((block) => block.replace(/\/.*/, ''))
      .filter((address) => isAllowedFrom(address, token.boundCidrs));
    // An entity can enroll later, so a missing enrollment must not hide it from the report.
    const mfa = token.entityId === '' ? this.#mfa : { obstacleTo: () => Promise.resolve(undefined) };
    for (const remoteAddress of [...addresses, undefined]) {
      const there = remoteAddress
        ? await this.#simulation.authorizer.resolve(token, { remoteAddress })
        : this.principal;
      const decision = await predict({ ...there, router }, request, () => mfa);
      if (isGrant(decision)) return decision;
    }
    return undefined;
  }

  /** Returns the rules behind a row, as the decisions name them. @param granted empty for a row that says `deny` */
  async rulesFor(target: Target, granted: readonly Granted[]): Promise<readonly DecidingRule[]> {
    const rules = granted.length > 0 ? granted.flatMap(grantingRules) : await this.#denyingRules(target);
    const keyOf = ({ policy, rule }: DecidingRule): string =>
      JSON.stringify([policy.namespaceId, policy.name, rule.line, rule.path]);
    return [...new Map(rules.map((rule) => [keyOf(rule), rule])).values()];
  }

  /** Whether a decision at a target names the rule for a pattern. */
  async isDecidedBy(target: Target, pattern: string): Promise<boolean> {
    const requests = await this.#requestsAt(target);
    const rules = [...requests.values()].flatMap((request) => this.principal.acl.decide(request).decidedBy ?? []);
    return rules.some(({ rule }) => foldName(rule.path) === foldName(pattern));
  }

  async #denyingRules(target: Target): Promise<readonly DecidingRule[]> {
    const requests = await this.#requestsAt(target);
    const decisions = [...requests.values()].map((request) => this.principal.acl.decide(request));
    // A rule that forbids a request says more than one that only lacks the capability for another.
    const forbidding = decisions.filter(({ effect, otherPath }) => effect === 'deny' || otherPath !== undefined);
    return (forbidding.length > 0 ? forbidding : decisions).flatMap(({ decidedBy = [] }) => decidedBy);
  }

  /** Returns a traced request for each capability of a target. */
  async #requestsAt({ namespace, path, capabilities }: Target): Promise<ReadonlyMap<ReviewedCapability, TracedAccess>> {
    const storedPaths = await this.#simulation.authorizer.storedPathsOf({ namespace, path, operation: 'read' });
    const requests = new Map<ReviewedCapability, TracedAccess>();
    for (const capability of capabilities) {
      if (capability === 'sudo') continue;
      const operation = capability === 'subscribe' ? 'read' : capability;
      requests.set(capability, canonical({ namespace, path, operation, storedPaths, [TRACE]: capability }, NO_ROUTES));
    }
    return requests;
  }
}

/** Of the rules that add up on the request's path, only those with the capability grant it. */
function grantingRules({ access, decision, traced }: Granted): readonly DecidingRule[] {
  const capability = access[TRACE];
  return (traced.decidedBy ?? []).filter(
    ({ rule }) =>
      rule.path !== decision.rulePath || !capability || (rule.elsewhere ?? rule.capabilities).has(capability),
  );
}
