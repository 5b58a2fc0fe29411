import type { Access, CoreRequestContext, DecidingRule, ListedGroup, RuleSource } from '@coffer/core-api';
import { permits } from '@coffer/core-authorizer';
import type { PartDeps } from '@coffer/core-define-part';
import { unescaped } from '@coffer/core-policies/analysis';
import { isWithin } from '@coffer/core-router';
import { isoTime, loopShare } from '@coffer/kernel';
import { RequestError, policyNames } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';
import { ClientAccess } from './client-access.ts';
import type { Granted, Source } from './client-access.ts';
import { identityPaths, mayShow } from './client.ts';
import type { Client } from './client.ts';
import type { Escalation } from './escalations.ts';
import { Inventory } from './inventory.ts';
import type { ClientFields, Report, Row, RowCondition, RowGrant } from './review-schema.ts';
import { clientConditions } from './row-conditions.ts';
import type { Condition } from './row-conditions.ts';
import type { Simulation, SimulationDeps } from './simulation.ts';
import type { Target } from './targets.ts';

export type ReviewDeps = SimulationDeps & PartDeps<'authorizer', 'activity' | 'mfa' | 'mounts' | 'sync' | 'usage'>;

export interface ReportOptions {
  /** Limits the rows to this capability. */
  readonly capability?: string | undefined;
  /** The review that the caller's request stands for, if it is no review itself. */
  readonly access?: Access;
}

const ROOT_GRANT: RowGrant = { source: 'token', group: '', via: [], policy: 'root', namespace: '', line: 0, rule: '*' };
const HIDDEN = '(hidden)';

/** Collects the rows of one report, without what the caller's restrictions hide. */
export class ReportBuilder {
  readonly deps: ReviewDeps;
  readonly simulation: Simulation;
  readonly caller: CoreRequestContext;
  /** The request that the caller must be allowed in each namespace of the report. */
  readonly access: Access;
  readonly unknown = new Set<string>();
  /** Whether rows may be missing, because the caller may not see them or a folder was not covered whole. */
  mayLackRows = false;
  readonly #capability: string | undefined;
  readonly #rows: Row[] = [];
  readonly #escalations: Report['escalations'][number][] = [];
  readonly #fields = new WeakMap<Client, ClientFields>();
  readonly #shown = new Map<string, boolean>();

  constructor(deps: ReviewDeps, simulation: Simulation, caller: CoreRequestContext, options: ReportOptions) {
    this.deps = deps;
    this.simulation = simulation;
    this.caller = caller;
    this.access = options.access ?? caller.request;
    this.#capability = options.capability;
  }

  async inventory(namespace: NamespaceRef): Promise<Inventory> {
    const inventory = new Inventory(this.simulation, namespace);
    await inventory.addLogins();
    await inventory.addIdentities();
    await inventory.addTokens();
    for (const text of inventory.unknown) this.unknown.add(text);
    return inventory;
  }

  async accessOf(client: Client): Promise<ClientAccess> {
    await loopShare();
    this.caller.request.signal.throwIfAborted();
    const principal = await this.simulation.authorizer.resolve(client.token, {});
    return new ClientAccess(this.simulation, this.deps.mfa(), client, principal);
  }

  omitRows(reason: string): void {
    this.mayLackRows = true;
    this.unknown.add(reason);
  }

  shows(namespace: NamespaceRef, path: string): boolean {
    const key = namespace.path + path;
    let isShown = this.#shown.get(key);
    if (isShown === undefined) {
      isShown = mayShow(this.caller, namespace, path);
      this.#shown.set(key, isShown);
    }
    if (!isShown) this.omitRows('Your policies hide some clients, groups, rules or copies from this report.');
    return isShown;
  }

  /** Whether the same request would be served in another namespace. */
  mayReview(namespace: NamespaceRef): boolean {
    const { request, verifiedMfa } = this.caller;
    return namespace.id === request.namespace.id || permits(this.caller, { ...this.access, namespace, verifiedMfa });
  }

  showsClient({ token, objects, home }: Client): boolean {
    return (!home || this.mayReview(home)) && objects.every((path) => this.shows(token.namespace, path));
  }

  showsPolicy({ name, namespaceId, namespacePath = '' }: RuleSource): boolean {
    return this.shows({ id: namespaceId, path: namespacePath }, `sys/policies/acl/${name}`);
  }

  relative({ pattern }: Target): string {
    const { path } = this.caller.request.namespace;
    return pattern.startsWith(path) ? pattern.slice(path.length) : `/${pattern}`;
  }

  isWanted(granted: readonly Granted[]): boolean {
    return !this.#capability || granted.some(({ capability }) => capability === this.#capability);
  }

  /** @param granted empty for a row that says `deny` */
  async addRow(access: ClientAccess, target: Target, granted: readonly Granted[]): Promise<void> {
    if (this.showsClient(access.client)) this.#rows.push(await this.#row(access, target, granted));
  }

  async addEscalation(access: ClientAccess, { target, granted, how }: Escalation): Promise<void> {
    if (this.showsClient(access.client)) this.#escalations.push({ ...(await this.#row(access, target, granted)), how });
  }

  async fieldsOf(client: Client): Promise<ClientFields> {
    const known = this.#fields.get(client);
    if (known) return known;
    const { type, name, token, tokens, entityId = '', login = '' } = client;
    if (client.unknown) this.unknown.add(`${token.namespace.path}${name}: ${client.unknown}.`);
    let lastMs = 0;
    for (const { saltedId } of tokens) {
      await loopShare();
      lastMs = Math.max(lastMs, (await this.deps.activity().lastUseMs(saltedId)) ?? 0);
    }
    const use = { tokens: tokens.length, ...(lastMs > 0 && { last_used: isoTime(lastMs) }) };
    const namespace = token.namespace.path;
    const fields = { type, name, namespace, entity_id: entityId, login, token_policies: token.policies, ...use };
    this.#fields.set(client, fields);
    return fields;
  }

  async #row(access: ClientAccess, target: Target, granted: readonly Granted[]): Promise<Row> {
    const grants = access.isRoot ? [ROOT_GRANT] : [];
    for (const deciding of await access.rulesFor(target, granted))
      grants.push(...(await this.#grantsOf(access, deciding)));
    const general = [...clientConditions(access.client), ...(await this.#lock(target))];
    const isHidden = granted.some((one) => one.conditions.length > 0) && grants.some(({ rule }) => rule === HIDDEN);
    const conditions = new Map<string, RowCondition>();
    for (const { capability, conditions: own } of granted)
      for (const [type, text] of [...own, ...general]) {
        const capabilities = [...new Set(conditions.get(text)?.capabilities).add(capability)];
        conditions.set(text, { type, capabilities, description: isHidden ? `${type} ${HIDDEN}` : text });
      }
    const capabilities = granted.length > 0 ? granted.map(({ capability }) => capability) : ['deny'];
    const path = this.relative(target);
    return {
      ...(await this.fieldsOf(access.client)),
      path,
      capabilities,
      conditions: [...conditions.values()],
      grants,
    };
  }

  /** Returns one entry for each way in which the rule's policy binds the client. */
  async #grantsOf(access: ClientAccess, { policy, rule }: DecidingRule): Promise<readonly RowGrant[]> {
    const { token } = access.client;
    const home = { id: policy.namespaceId, path: policy.namespacePath ?? '' };
    const own = access.sources.get(policy) ?? (await this.#sourcesOf(access.client, policy));
    access.sources.set(policy, own);
    const sources =
      own.length > 0 ? own : [{ source: token.limits ? 'ceiling' : 'creator', group: '', via: [] } as const];
    // The policies of a creator in an ancestor namespace are not this namespace's to see.
    const isKnown = isWithin(home, token.namespace) || this.mayReview(home);
    const isShown = isKnown && this.showsPolicy(policy);
    return sources.map((source) => ({
      ...source,
      policy: isKnown ? policy.name : HIDDEN,
      namespace: home.path,
      line: isShown ? (rule.line ?? 0) : 0,
      rule: isShown ? unescaped(rule.path).slice(home.path.length) : HIDDEN,
    }));
  }

  async #lock(target: Target): Promise<readonly Condition[]> {
    try {
      await this.deps.authorizer.requireOpen(target);
      return [];
    } catch (error) {
      if (error instanceof RequestError && error.code === 'locked')
        return [['locked', 'once the namespace is unlocked']];
      throw error;
    }
  }

  async #sourcesOf(
    { type, token }: Client,
    { name, namespaceId, namespacePath = '' }: RuleSource,
  ): Promise<readonly Source[]> {
    const has = (policies: readonly string[] | null): boolean => policyNames(policies ?? []).includes(name);
    const isHome = namespaceId === token.namespace.id;
    const entity = await this.simulation.identity.sourcesOf(token.noIdentityPolicies ? '' : token.entityId);
    const sources: Source[] = [];
    if (isHome && has(token.policies)) sources.push({ source: type === 'token' ? type : 'login', group: '', via: [] });
    if (isHome && has(entity.policies)) sources.push({ source: 'entity', group: '', via: [] });
    const nameOf = (group: ListedGroup): string => {
      const namespace = group.namespaceId === namespaceId ? { id: namespaceId, path: namespacePath } : token.namespace;
      return identityPaths('group', group).every((path) => this.shows(namespace, path)) ? group.name : HIDDEN;
    };
    const chains = new Map<string, readonly ListedGroup[]>(entity.direct.map(({ id }) => [id, []]));
    for (const group of [...entity.direct, ...entity.inherited]) {
      const via = chains.get(group.id) ?? [];
      for (const id of group.parentIds ?? []) if (!chains.has(id)) chains.set(id, [...via, group]);
      if (group.namespaceId === namespaceId && has(group.policies))
        sources.push({ source: 'group', group: nameOf(group), via: via.map(nameOf) });
    }
    return sources;
  }

  finish(): Report {
    this.unknown.add(
      'Batch tokens are not stored. One that was issued earlier keeps its policy names until it expires.',
    );
    if (this.deps.sites.own().name !== undefined)
      this.unknown.add('A replication site that is behind or disconnected can still grant earlier access.');
    const byName = (a: Row, b: Row): number => Number(a.name > b.name) - Number(a.name < b.name);
    return {
      generated_time: isoTime(this.caller.nowMs),
      rows: this.#rows.sort(byName),
      escalations: this.#escalations.sort(byName),
      unknown: [...this.unknown],
    };
  }
}
