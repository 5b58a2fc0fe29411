import type { Access, Grant, Principal, StepUpMfa } from '@coffer/core-api';
import { isGrant } from '@coffer/core-authorizer';
import { isAllowedFrom } from '@coffer/sdk';
import type { AppliedPolicy } from '../compiled-acl.ts';
import { decidingLayer, policiesIn } from '../layered-acl.ts';
import { canonical, predict } from '../predict.ts';
import type { PathRule } from '../rule.ts';
import { TRACE } from '../trial/trace.ts';
import type { TracedAccess, TracedDecision } from '../trial/trace.ts';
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
  readonly sources = new Map<AppliedPolicy, readonly Source[]>();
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

  async at({ namespace, path, pattern, capabilities }: Target, sudo?: boolean): Promise<readonly Granted[]> {
    const { token, acl } = this.principal;
    // An agent's token is valid only in the namespace of its issuer profile.
    if (token.limits && token.namespace.id !== namespace.id) return [];
    const router = pattern === namespace.path + path ? this.principal.router : NO_ROUTES;
    const found: Granted[] = [];
    for (const capability of capabilities) {
      if (capability === 'sudo') continue;
      const operation = capability === 'subscribe' ? 'read' : capability;
      const access: TracedAccess = canonical({ namespace, path, operation, [TRACE]: capability }, NO_ROUTES);
      const traced: TracedDecision = acl.decide(access);
      if (!isGrant(traced)) continue;
      const eventType = capability === 'subscribe' ? '*' : undefined;
      const request = { namespace, path: access.path, operation, eventType, sudo, anyInput: true };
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

  /** The rules that decide a request; with a traced capability, those of them that grant it. */
  *rulesFor(access: TracedAccess): Iterable<readonly [PathRule, AppliedPolicy]> {
    const deciding = decidingLayer(this.principal.acl, access)?.acl.deciding(
      access.namespace,
      access.path,
      access.operation,
    );
    const permission = deciding?.own?.everywhere ?? deciding?.own;
    if (!deciding || !permission) return;
    const nowMs = this.#simulation.deps.clock.nowMs();
    const wanted = permission.denied ? 'deny' : access[TRACE];
    for (const { name, namespaceId } of permission.policies) {
      const policy = this.policies.find((one) => one.name === name && one.namespaceId === namespaceId);
      if (!policy) continue;
      for (const rule of policy.rules) {
        if ((wanted && !rule.capabilities.has(wanted)) || (rule.expiresMs ?? Infinity) <= nowMs) continue;
        if (deciding.spell(policy.namespacePath + rule.path) === permission.path) yield [rule, policy];
      }
    }
  }
}
