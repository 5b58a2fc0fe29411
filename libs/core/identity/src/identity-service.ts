import { isDeepStrictEqual } from 'node:util';
import { trustedMs, whenReady } from '@coffer/kernel';
import type { Clock, Log, MaybePromise, Random } from '@coffer/kernel';
import { idIn, namespaceIdOf } from '@coffer/core-records';
import { badRequest } from '@coffer/sdk';
import type { EntityView, NamespaceRef } from '@coffer/sdk';
import type {
  EntityBesideMount,
  EntityIds,
  EntityState,
  Identity,
  LoginEntity,
  Meter,
  OffLoop,
  ResolvedEntity,
  Router,
  SecondFactor,
  ShownBy,
  SimulatedIdentity,
  SourcedCredential,
  TokenEntry,
  TokenIdentity,
  TokenLineage,
  Withdrawals,
} from '@coffer/core-api';
import type { ParsingBackend, Transaction, Transactor } from '@coffer/storage';
import { AgentTokens } from './agents/agent-tokens.ts';
import { agentEntities, agents, ceilingOf, issuerProfiles } from './agents/records.ts';
import type { IssuerProfile } from './agents/records.ts';
import { aliasMount, aliasesNamed, comparedName, duplicatesOf, hasAddress } from './alias-lookup.ts';
import type { KnownAlias } from './alias-lookup.ts';
import { DuplicateFinder } from './duplicate-finder.ts';
import {
  deleteEntity,
  entityAliases,
  entityByName,
  entityOfToken,
  entityRegister,
  idsOfEntity,
  isCreatedForAlias,
  keepDisabledState,
  keepLinks,
  linkedIds,
  putEntity,
  putLoginMetadata,
} from './entities.ts';
import { namedIn, saidTo, viewIn, viewOf } from './entity-view.ts';
import { markGone } from './gone.ts';
import { groupByName, groupById, putGroup } from './group/groups.ts';
import { enabledMembers } from './group/enabled-members.ts';
import { entityBesideMount, groupsBeyond } from './group/groups-beyond.ts';
import { KnownMemberships } from './group/known-memberships.ts';
import { followLogin } from './group/login-groups.ts';
import { descendantMemberships, membershipOf } from './group/membership.ts';
import type { StoredGroup } from './group/records.ts';
import { KnownRecords } from './known-records.ts';
import { KeyRotation } from './oidc/key-rotation.ts';
import { pluginToken, requireTokenKey } from './oidc/plugin-tokens.ts';
import { oidcClients } from './oidc/provider/records.ts';
import type { KnownClient, OidcClient } from './oidc/provider/records.ts';
import { oidcRoles } from './oidc/records.ts';
import type { OidcRole } from './oidc/records.ts';
import type { IndexReader, ParsedReader } from './reader.ts';
import type { StoredAlias, StoredEntity } from './records.ts';
import { formerOwner, isDisabledByOperator } from './scim/former-logins.ts';
import { scimClients } from './scim/records.ts';
import { simulatedIdentity } from './simulated-identity.ts';
import { Sweeper } from './sweeper.ts';
import { upgradeEntities } from './upgrade-entities.ts';
import type { Membership } from './group/membership.ts';
import { AncestorMembers } from './group/ancestor-members.ts';
import type { AncestorMembersDeps } from './group/ancestor-members.ts';
import { ScimTokenExpiry } from './scim/token-expiry.ts';
import { ScimTokenRenewal } from './scim/token-renewal.ts';
import type { ScimTokenDeps } from './scim/token-renewal.ts';

type ApproverReference = Parameters<Identity['hasApproverGroup']>;

export interface IdentityServiceDeps {
  readonly backend: ParsingBackend;
  readonly transactor: Transactor;
  readonly secondFactor: () => Pick<SecondFactor, 'authorizeMerge' | 'forget' | 'enrolledMethods'>;
  readonly router: () => Router;
  readonly namespaces: () => ReturnType<AncestorMembersDeps['namespaces']> & ReturnType<ScimTokenDeps['namespaces']>;
  readonly tokens: () => ReturnType<ScimTokenDeps['tokens']> &
    Pick<TokenLineage, 'isEntityRevoked'> & {
      readonly withdrawals: Pick<Withdrawals, 'isWithdrawn' | 'withdrawEntity'>;
    };
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  readonly offLoop: OffLoop;
  readonly meter?: Meter;
}

/** The longest name of an entity, a group or an alias, in UTF-16 units: it is part of a key. */
export const NAME_LENGTH_MAX = 1024;

/**
 * Entities, aliases and groups. State is read through the store's cache of parsed values, which every applied change
 * invalidates.
 */
export class IdentityService implements Identity {
  readonly #deps: IdentityServiceDeps;
  readonly #memberships: KnownMemberships;
  /** A change of the entity or of a group replaces the key or the membership. */
  readonly #resolved = new WeakMap<
    StoredEntity,
    { readonly membership: Membership; readonly entity: ResolvedEntity }
  >();
  readonly ancestorMembers: AncestorMembers;
  readonly scimRenewal: ScimTokenRenewal;
  readonly scimExpiry: ScimTokenExpiry;
  readonly duplicateFinder: DuplicateFinder;
  readonly #sweeper: Sweeper;
  readonly #keyRotation: KeyRotation;
  readonly #issuers: KnownRecords<IssuerProfile, ReadonlyMap<string, IssuerProfile>>;
  readonly #agentTokens: AgentTokens;
  /** Names and keys of OpenID Connect clients, by their ids. */
  readonly clients: KnownRecords<OidcClient, ReadonlyMap<string, KnownClient>>;
  /** Names of the keys by which roles sign. */
  readonly roleKeys: KnownRecords<OidcRole, ReadonlySet<string>>;
  readonly #unsubscribe: () => void;

  constructor(deps: IdentityServiceDeps) {
    this.#deps = deps;
    this.#memberships = new KnownMemberships(deps.backend);
    this.ancestorMembers = new AncestorMembers(deps);
    this.#sweeper = new Sweeper({ ...deps, removeEntity: (tx, entity) => this.removeUser(tx, entity) });
    this.duplicateFinder = new DuplicateFinder(deps);
    this.#keyRotation = new KeyRotation(deps);
    this.scimRenewal = new ScimTokenRenewal(deps);
    this.scimExpiry = new ScimTokenExpiry(deps);
    this.#issuers = new KnownRecords(
      issuerProfiles,
      deps.backend,
      (all) => new Map(all.flatMap(([, each]) => (each.isEnabled ? [[each.issuer, each]] : []))),
    );
    this.#agentTokens = new AgentTokens({
      ...deps,
      profiles: this.#issuers,
      reader: deps.backend,
      log: deps.log.named('agents'),
      entityOf: async (namespaceId, accessor, name) =>
        (await this.findAlias(deps.backend, namespaceId, accessor, name))?.entity.id,
      isBarred: async (entityId) => this.isBarred(entityId),
    });
    this.clients = new KnownRecords(
      oidcClients,
      deps.backend,
      (all) => new Map(all.map(([name, { clientId, key }]) => [clientId, { name, key }])),
    );
    this.roleKeys = new KnownRecords(oidcRoles, deps.backend, (all) => new Set(all.map(([, { key }]) => key)));
    this.#unsubscribe = deps.backend.subscribe((batch) => {
      this.#issuers.applied(batch);
      this.clients.applied(batch);
      this.roleKeys.applied(batch);
      this.#memberships.applied(batch);
      this.duplicateFinder.applied(batch);
      this.#sweeper.applied(batch);
      this.#keyRotation.applied(batch);
      this.scimRenewal.queue.applied(batch);
    });
  }

  /** On the active node: sees that what is gone leaves nothing behind. */
  activate(): void {
    this.#sweeper.start();
    this.#keyRotation.start();
    this.scimRenewal.queue.start();
    this.scimExpiry.start();
  }

  /** A migration: see `upgradeEntities`. */
  upgradeEntities(): Promise<void> {
    return upgradeEntities(this.#deps.backend, this.#deps.transactor);
  }

  /** For a migration: changes the metadata of a group, if it has any. */
  async changeGroupMetadata(
    tx: Transaction,
    { id: namespaceId }: NamespaceRef,
    name: string,
    change: (stored: Readonly<Record<string, string>>) => Readonly<Record<string, string>>,
  ): Promise<void> {
    const group = await groupByName(tx, namespaceId, name);
    if (!group?.metadata) return;
    const metadata = change(group.metadata);
    if (isDeepStrictEqual({ ...metadata }, { ...group.metadata })) return;
    await putGroup(tx, { ...group, metadata, updatedMs: this.#deps.clock.nowMs() }, group);
  }

  deactivate(): void {
    this.duplicateFinder.reset();
    this.#sweeper.stop();
    this.#keyRotation.stop();
    this.scimRenewal.queue.stop();
    this.scimExpiry.stop();
  }

  close(): void {
    this.#unsubscribe();
    this.#agentTokens.close();
  }

  /** @throws RequestError `bad-request` for a name that cannot be one */
  async entityForLogin(
    tx: Transaction,
    mountAccessor: string,
    { customMetadata, ...claim }: Parameters<Identity['entityForLogin']>[2],
    namespace: NamespaceRef,
  ): Promise<LoginEntity> {
    if (claim.name === '' || claim.name.length > NAME_LENGTH_MAX) throw badRequest('the alias has no usable name');
    const metadata = claim.metadata ?? null;
    const known = await this.findAlias(tx, namespace.id, mountAccessor, claim.name);
    if (!known) {
      const login = { mountAccessor, name: this.spelled(mountAccessor, claim.name) };
      // A new entity for a user's former name would escape that user's MFA enforcements and deactivation.
      const former = await formerOwner(tx, namespace.id, login);
      if (former) return { id: former.id, disabled: true };
      const user = await this.userWithoutAlias(tx, mountAccessor, claim.name, namespace);
      if (user?.disabled) return { id: user.id, disabled: true };
      const added = this.newAlias(mountAccessor, claim.name, { metadata, ...(customMetadata && { customMetadata }) });
      const entity = user ?? this.newEntity(namespace, added.createdMs);
      await putEntity(tx, { ...entity, aliases: [...entity.aliases, added] }, user);
      return { id: entity.id, disabled: false, isNew: !user };
    }
    const { entity, alias } = known;
    const disabled = await this.#isDisabled(tx, entity);
    if (!disabled && !isDeepStrictEqual({ ...alias.metadata }, { ...metadata }))
      putLoginMetadata(tx, entity, { ...alias, metadata, updatedMs: this.#deps.clock.nowMs() });
    return { id: entity.id, disabled };
  }

  /** A user of a directory whose auth method was named, or replaced, after the directory brought the user. */
  async userWithoutAlias(
    tx: IndexReader,
    mountAccessor: string,
    name: string,
    { id: namespaceId }: NamespaceRef,
  ): Promise<StoredEntity | undefined> {
    const user = await entityByName(tx, namespaceId, name);
    if (!user?.scim || user.aliases.some((alias) => alias.mountAccessor === mountAccessor)) return undefined;
    if (!this.isSameName(mountAccessor, user.name, name)) return undefined;
    const { clientId } = user.scim;
    const clients = await scimClients.all(tx, namespaceId);
    const client = clients.find(([, { id }]) => id === clientId)?.[1];
    return client?.aliasMountAccessor === mountAccessor ? user : undefined;
  }

  agentToken(token: string, saltedId: string, request: ShownBy): Promise<TokenEntry | undefined> {
    return this.#agentTokens.entryOf(token, saltedId, request);
  }

  /** See `TokenLineage.isEntityRevoked`. */
  isRevoked(entityId: string, issuedMs: number): Promise<boolean> {
    return this.#deps.tokens().isEntityRevoked(entityId, issuedMs);
  }

  /** See `Withdrawals.isWithdrawn`. */
  isWithdrawn(tx: Transaction, credential: SourcedCredential): MaybePromise<boolean> {
    return this.#deps.tokens().withdrawals.isWithdrawn(tx, credential);
  }

  followLogin(tx: Transaction, entityId: string, mountAccessor: string, groups?: readonly string[]): Promise<void> {
    return followLogin(tx, entityId, mountAccessor, groups);
  }

  groupsBeyond(namespace: NamespaceRef, accessor: string, aliases: readonly string[]): Promise<readonly StoredGroup[]> {
    return groupsBeyond(this.#deps.backend, namespace.id, accessor, aliases);
  }

  async entityBesideMount(
    namespace: NamespaceRef,
    accessor: string,
    aliasName: string,
  ): Promise<EntityBesideMount | undefined> {
    const known = await this.findAlias(this.reader, namespace.id, accessor, aliasName);
    const entity = known?.entity ?? (await this.userWithoutAlias(this.reader, accessor, aliasName, namespace));
    return entity && entityBesideMount(this.reader, entity, accessor);
  }

  pluginToken(...[workload, wanted]: Parameters<Identity['pluginToken']>): Promise<string> {
    return pluginToken(this.#deps, workload, wanted);
  }

  requireTokenKey(namespace: NamespaceRef, name: string): Promise<void> {
    return requireTokenKey(this.#deps, namespace, name);
  }

  forgetMount(tx: Transaction, mountAccessor: string, namespace: NamespaceRef): void {
    markGone(tx, { what: 'mount', id: idIn(namespace.id, mountAccessor) });
  }

  /** Removes an entity with all that is its own. */
  async remove(tx: Transaction, entity: StoredEntity): Promise<void> {
    await this.#deps.secondFactor().forget(tx, entity.namespaceId, idsOfEntity(entity));
    await keepLinks(tx, entity);
    await keepDisabledState(tx, entity);
    await deleteEntity(tx, entity);
  }

  /**
   * Removes a user of a directory. One that an operator disabled loses groups and MFA keys, but stays with its aliases:
   * otherwise the next login would create an enabled entity.
   */
  async removeUser(tx: Transaction, entity: StoredEntity): Promise<void> {
    await this.remove(tx, entity);
    this.revokeLeases(tx, entity);
    const { scim, ...rest } = entity;
    if (scim && isDisabledByOperator(entity))
      await putEntity(tx, {
        ...rest,
        groupIds: [],
        aliasVersions: undefined,
        mergedIds: [],
        formerScimClientId: scim.clientId,
      });
  }

  /** Ids of the MFA methods of which an entity has a key. */
  enrolledMethods(tx: Transaction, namespace: NamespaceRef, entity: StoredEntity): MaybePromise<readonly string[]> {
    return this.#deps.secondFactor().enrolledMethods(tx, namespace, idsOfEntity(entity));
  }

  /** An alias by its name, in any spelling that is the same to its auth method. */
  async findAlias(
    reader: ParsedReader,
    namespaceId: string,
    mountAccessor: string,
    name: string,
  ): Promise<KnownAlias | undefined> {
    const [known] = await this.findAliases(reader, namespaceId, mountAccessor, name);
    return known;
  }

  /** See `aliasesNamed`. */
  findAliases(reader: ParsedReader, namespaceId: string, mountAccessor: string, name: string): Promise<KnownAlias[]> {
    return aliasesNamed(reader, aliasMount(this.#deps.router(), namespaceId, mountAccessor), name);
  }

  /** Whether two names stand for the same client of a mount. */
  isSameName(mountAccessor: string, one: string, other: string): boolean {
    const type = this.#deps.router().byAccessor(mountAccessor)?.type;
    return comparedName(type, one) === comparedName(type, other);
  }

  /** See `duplicatesOf`. */
  duplicates(reader: ParsedReader, entity: StoredEntity): MaybePromise<readonly StoredEntity[]> {
    return hasAddress(entity) ? duplicatesOf(reader, this.#deps.router(), entity) : [];
  }

  async duplicateIds(entityId: string): Promise<readonly string[]> {
    const entity = await this.#entity(entityId);
    const duplicates = entity ? await this.duplicates(this.reader, entity) : [];
    return duplicates.map(({ id }) => id);
  }

  /** Disabling one entity of a person blocks the others too, or another spelling of the address would escape it. */
  #isDisabled(reader: ParsedReader, entity: StoredEntity): MaybePromise<boolean> {
    return entity.disabled || whenReady(this.duplicates(reader, entity), (all) => all.some(({ disabled }) => disabled));
  }

  /** A name as it is stored: as the auth method of the mount writes it. */
  spelled(mountAccessor: string, name: string): string {
    return this.#deps.router().byAccessor(mountAccessor)?.type.aliasName?.(name) ?? name;
  }

  /**
   * The store, for lists: they may take a while, and as a part of a transaction would be read anew for each login
   * meanwhile.
   */
  get reader(): IndexReader {
    return this.#deps.backend;
  }

  /** The number of entities in a namespace. */
  count(namespace: NamespaceRef): Promise<number> {
    return entityRegister.count(this.#deps.backend, namespace.id);
  }

  /** The number of names by which entities log in at an auth method. */
  countAliases(namespace: NamespaceRef, mountAccessor: string): Promise<number> {
    return entityAliases.countOfMount(this.#deps.backend, namespace.id, mountAccessor);
  }

  async entity(entityId: string): Promise<EntityView | undefined> {
    const entity = await this.#entity(entityId);
    return entity && viewOf(entity, await this.#memberships.of(entity), (alias) => alias.metadata);
  }

  async entityIn(tx: Transaction, entityId: string): Promise<EntityView | undefined> {
    const entity = await entityOfToken(tx, entityId);
    return entity && viewIn(tx, entity, entity.namespaceId, (alias) => alias.metadata);
  }

  async entityOf(token: TokenIdentity, namespace: NamespaceRef): Promise<EntityView | undefined> {
    const entity = await this.#entity(token.entityId);
    if (!entity) return undefined;
    const named = await namedIn(this.#deps.backend, entity, namespace.id);
    return viewOf(named, await this.#memberships.in(entity, namespace.id), saidTo(token));
  }

  #entity(entityId: string): MaybePromise<StoredEntity | undefined> {
    return entityId === '' ? undefined : entityOfToken(this.#deps.backend, entityId);
  }

  linkedIds(entityId: string, tx?: Transaction): Promise<readonly string[]> {
    return linkedIds(tx ?? this.#deps.backend, entityId);
  }

  async entityCreatedMs(entityId: string): Promise<number | undefined> {
    const entity = await this.#entity(entityId);
    const ids = await this.linkedIds(entityId);
    const times = ids.map((id) => (id === entity?.id ? entity.createdMs : entity?.mergedCreatedMs?.[id]));
    return times.every((ms) => ms !== undefined) ? Math.min(...times) : undefined;
  }

  async isBarred(entityId: string, tx?: Transaction): Promise<boolean> {
    const entity = await (tx ? entityOfToken(tx, entityId) : this.#entity(entityId));
    return entity === undefined || this.#isDisabled(tx ?? this.reader, entity);
  }

  async stateOf(entityId: string): Promise<EntityState | undefined> {
    const entity = await this.#entity(entityId);
    if (!entity) return undefined;
    const { direct } = await this.#memberships.of(entity);
    const directGroups = direct.map((group) => ({ ...group, isManaged: group.type === 'external' || !!group.scim }));
    const agentId = await agentEntities.get(this.#deps.backend, entity.namespaceId, entity.id);
    return {
      agentId,
      isDisabledByOperator: isDisabledByOperator(entity),
      isCreatedForAlias: isCreatedForAlias(entity),
      updatedMs: entity.updatedMs,
      directGroups,
    };
  }

  /** Call it in the transaction that disables or deletes an entity. */
  revokeLeases(tx: Transaction, entity: StoredEntity): void {
    this.#deps.tokens().withdrawals.withdrawEntity(tx, entity.namespaceId, idsOfEntity(entity));
  }

  /** Call it in the transaction that disables an entity, which blocks its duplicates too. */
  async revokeLeasesWithDuplicates(tx: Transaction, entity: StoredEntity): Promise<void> {
    for (const each of [entity, ...(await this.duplicates(tx, entity))]) this.revokeLeases(tx, each);
  }

  async policiesOf(entityId: string, namespace: NamespaceRef, tx?: Transaction): Promise<readonly string[]> {
    const entity = await (tx ? entityOfToken(tx, entityId) : this.#entity(entityId));
    if (!entity || entity.disabled || entity.namespaceId !== namespace.id) return [];
    // Nothing is remembered of what a transaction has not written yet.
    const { policies } = await (tx ? membershipOf(tx, entity) : this.#memberships.of(entity));
    return policies.length === 0 ? entity.policies : policies;
  }

  resolve({
    entityId,
    namespace,
    noIdentityPolicies,
  }: Parameters<Identity['resolve']>[0]): MaybePromise<ResolvedEntity> {
    return whenReady(this.#entity(entityId), (entity) => {
      if (entity && !noIdentityPolicies && entity.namespaceId === namespace.id) {
        const [known, membership] = [this.#resolved.get(entity), this.#memberships.of(entity)];
        return known?.membership === membership ? known.entity : this.resolveAnew(entity, membership);
      }
      const id = entity?.id ?? entityId;
      const pending = entity ? this.#isDisabled(this.reader, entity) : entityId !== '';
      return whenReady(pending, (isDisabled) => ({ id, isDisabled, policies: [], descendantPolicies: [] }));
    });
  }

  async resolveAnew(stored: StoredEntity, pending: MaybePromise<Membership>): Promise<ResolvedEntity> {
    const membership = await pending;
    const below =
      stored.groupIds.length === 0 ? [] : await descendantMemberships(this.#deps.namespaces, membership, stored);
    const duplicates = await this.duplicates(this.reader, stored);
    const entity: ResolvedEntity = {
      id: stored.id,
      isDisabled: stored.disabled || duplicates.some(({ disabled }) => disabled),
      policies: (membership.policies.length === 0 ? stored : membership).policies,
      descendantPolicies: below.filter(({ policies }) => policies.length > 0),
      version: await this.#versionIn(stored, stored.namespaceId),
    };
    // A change of a duplicate would not invalidate the cached result.
    if (duplicates.length === 0) this.#resolved.set(stored, { membership, entity });
    return entity;
  }

  simulated(): SimulatedIdentity {
    return simulatedIdentity(this, this.#memberships);
  }

  async agentCeiling({ id }: NamespaceRef, entityId: string): Promise<readonly string[] | undefined> {
    const agentId = await agentEntities.get(this.reader, id, (await this.#entity(entityId))?.id ?? entityId);
    const agent = agentId === undefined ? undefined : await agents.get(this.reader, id, agentId);
    return agent && ceilingOf(agent);
  }

  async isAgentCeiling({ id }: NamespaceRef, policy: string): Promise<boolean> {
    return (await agents.all(this.#deps.backend, id)).some(([, agent]) => ceilingOf(agent).includes(policy));
  }

  memberNamespaces(namespace: NamespaceRef): Promise<readonly NamespaceRef[]> {
    return this.ancestorMembers.namespacesOf(namespace);
  }

  removeAncestorMembers(namespace: NamespaceRef): Promise<void> {
    return this.ancestorMembers.removeAll(namespace);
  }

  get secondFactor(): IdentityServiceDeps['secondFactor'] {
    return this.#deps.secondFactor;
  }

  get namespaces(): IdentityServiceDeps['namespaces'] {
    return this.#deps.namespaces;
  }

  async idsOf(tx: Transaction, entityId: string): Promise<EntityIds> {
    const entity = await entityOfToken(tx, entityId);
    if (!entity) return { own: [], groups: [] };
    const { direct, inherited } = await membershipOf(tx, entity);
    return { own: idsOfEntity(entity), groups: [...direct, ...inherited].map(({ id }) => id) };
  }

  async hasApproverGroup(...reference: ApproverReference): Promise<boolean> {
    return (await this.#approverGroup(...reference)) !== undefined;
  }

  async *approversIn(...reference: ApproverReference): AsyncGenerator<string> {
    const group = await this.#approverGroup(...reference);
    if (group) yield* enabledMembers(this, this.reader, group.id);
  }

  async #approverGroup(...[{ id, path }, key, value]: ApproverReference): Promise<StoredGroup | undefined> {
    if (value.length > NAME_LENGTH_MAX || !value.isWellFormed()) return undefined;
    if (key === 'group_names') {
      const group = await groupByName(this.reader, id, value);
      // Unlike this lookup, an approval compares names by their case.
      return group?.name === value ? group : undefined;
    }
    const home = await this.namespaces().byId(namespaceIdOf(value));
    // Another tenant's groups are not revealed.
    if (!home || !(path.startsWith(home.path) || home.path.startsWith(path))) return undefined;
    return groupById(this.reader, value);
  }

  async hasGroup(tx: Transaction, groupId: string): Promise<boolean> {
    const group = await groupById(tx, groupId);
    return group !== undefined;
  }

  async versionOf(entityId: string, namespace: NamespaceRef): Promise<string> {
    const entity = await this.#entity(entityId);
    return entity ? this.#versionIn(entity, namespace.id) : '';
  }

  async #versionIn(entity: StoredEntity, namespaceId: string): Promise<string> {
    const { version } = await this.#memberships.in(entity, namespaceId);
    const renamed = (await namedIn(this.#deps.backend, entity, namespaceId)) === entity ? '' : ':id';
    return `${entity.id}:${String(entity.createdMs)}:${String(entity.version)}:${version}${renamed}`;
  }

  /** Names of the directories that bring users, by the ids of the entities by whose tokens they come. */
  async scimClients(namespace: NamespaceRef): Promise<ReadonlyMap<string, string>> {
    const { backend } = this.#deps;
    const names = new Map<string, string>();
    for (const [name, { principalId }] of await scimClients.all(backend, namespace.id))
      for (const id of await this.linkedIds(principalId)) names.set(id, name);
    return names;
  }

  /**
   * An entity that is not stored yet, with a name made from its id.
   *
   * @param nowMs if it is created for an alias, the creation time of that: see `isCreatedForAlias`
   */
  newEntity(namespace: NamespaceRef, nowMs = this.#deps.clock.nowMs()): StoredEntity {
    const uuid = this.#deps.random.uuid();
    this.#deps.meter?.count('identity.entity.creation');
    return {
      id: idIn(namespace.id, uuid),
      namespaceId: namespace.id,
      name: `entity_${uuid.slice(0, 8)}${uuid.slice(-4)}`,
      metadata: null,
      policies: [],
      disabled: false,
      aliases: [],
      groupIds: [],
      createdMs: nowMs,
      updatedMs: nowMs,
      version: 0,
    };
  }

  /** The same for a group. */
  newGroup(namespace: NamespaceRef): StoredGroup {
    const nowMs = this.#deps.clock.nowMs();
    const uuid = this.#deps.random.uuid();
    return {
      id: idIn(namespace.id, uuid),
      namespaceId: namespace.id,
      name: `group_${uuid.slice(0, 8)}${uuid.slice(-4)}`,
      type: 'internal',
      policies: null,
      metadata: null,
      parentIds: null,
      memberCount: 0,
      modifyIndex: 0,
      createdMs: nowMs,
      updatedMs: nowMs,
    };
  }

  /** An id for what is not stored yet. */
  newId(): string {
    return this.#deps.random.uuid();
  }

  /** The time by which expired keys are deleted, in milliseconds since 1970. */
  trustedMs(): number {
    return trustedMs(this.#deps.clock);
  }

  /** A name for whom tokens are made, hard to guess. */
  newClientId(): string {
    return this.#deps.random.base62(32);
  }

  newClientSecret(): string {
    return `hvo_secret_${this.#deps.random.base62(64)}`;
  }

  newAlias(
    mountAccessor: string,
    name: string,
    more: Partial<Pick<StoredAlias, 'metadata' | 'customMetadata'>>,
  ): StoredAlias {
    const nowMs = this.#deps.clock.nowMs();
    return {
      id: this.#deps.random.uuid(),
      mountAccessor,
      name: this.spelled(mountAccessor, name),
      metadata: null,
      customMetadata: null,
      ...more,
      local: this.#deps.router().byAccessor(mountAccessor)?.entry.local ?? false,
      createdMs: nowMs,
      updatedMs: nowMs,
    };
  }
}
