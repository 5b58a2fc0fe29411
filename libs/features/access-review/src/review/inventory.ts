import type { MountEntry, MountGrant, TokenEntry } from '@coffer/core-api';
import { isRoleAlias, loginTokenType, publicAliasNames, tokenLike } from '@coffer/core-authorizer';
import { namespaceIdOf } from '@coffer/core-records';
import { clientName, loopShare, mapSharing } from '@coffer/kernel';
import { ROOT_NAMESPACE, policyNames } from '@coffer/sdk';
import type { EntityView, LoginGrant, NamespaceRef, TokenParameters } from '@coffer/sdk';
import { identityPaths } from './client.ts';
import type { Client } from './client.ts';
import type { Simulation } from './simulation.ts';

type Metadata = Readonly<Record<string, string>>;

/** The agents of one issuer, each with its ceiling as its token, and the entities for which they can act. */
export interface Delegation {
  readonly agents: Client[];
  readonly subjects: Client[];
}

/** Fills templates in the place of an alias name that only a login tells. */
const ANY_LOGIN = '~login~';

export const grantPath = ({ mount, grant }: MountGrant): string => `auth/${mount.path}${grant.path}`;

/** The same for tokens that are decided alike, if they have the same entity and creators. */
const keyOf = ({ policies, loginAlias, boundCidrs, type, noIdentityPolicies }: TokenEntry): string => {
  const login = loginAlias && [loginAlias.mountAccessor, Object.entries(loginAlias.metadata).sort()];
  return JSON.stringify([policies.toSorted(), login, boundCidrs, type, noIdentityPolicies]);
};

const withLogin = (token: TokenEntry, mountAccessor: string, metadata: Metadata = {}): TokenEntry =>
  Object.keys(metadata).length === 0 ? token : { ...token, loginAlias: { mountAccessor, metadata } };

/** All ways to authenticate in one namespace. Add the logins first, and the tokens last. */
export class Inventory {
  readonly clients: Client[] = [];
  readonly delegations = new Map<string, Delegation>();
  readonly unknown: string[] = [];
  readonly #simulation: Simulation;
  readonly namespace: NamespaceRef;
  /** By mount accessor and entity ID. */
  readonly #logins = new Map<string, Client>();
  /** By mount accessor: the grants whose logins have different aliases. */
  readonly #roles = new Map<string, { readonly client: Client; readonly grant: LoginGrant }[]>();
  readonly #tokenRoles = new Map<string, Client>();

  constructor(simulation: Simulation, namespace: NamespaceRef) {
    this.#simulation = simulation;
    this.namespace = namespace;
  }

  #add(fields: Omit<Client, 'tokens'>): Client {
    const client = { ...fields, tokens: [] };
    this.clients.push(client);
    return client;
  }

  #token(entityId: string, policies: readonly string[], parameters?: TokenParameters, mount?: MountEntry): TokenEntry {
    const type = loginTokenType(parameters?.type ?? 'default', mount?.tuning.tokenType);
    return { ...tokenLike({ policies, entityId }, this.namespace), type, boundCidrs: parameters?.boundCidrs ?? [] };
  }

  /** By what a login recorded in its alias or its token. */
  #roleOf(accessor: string, by: 'aliasMetadata' | 'internal', recorded: TokenEntry['internal']): Client | undefined {
    return this.#roles
      .get(accessor)
      ?.find(({ grant: { type, [by]: marks } }) =>
        marks ? Object.keys(marks).every((key) => recorded?.[key] === marks[key]) : type === 'config',
      )?.client;
  }

  /** The users, roles and groups of auth methods, and token roles. @returns whether every method listed its own */
  async addLogins(): Promise<boolean> {
    const { deps, identity, policies } = this.#simulation;
    const { grants, unknown } = await deps.clients().grants(this.namespace);
    this.unknown.push(...unknown);
    for (const each of grants) await this.#addGrant(each);
    let names: readonly string[] | undefined;
    for await (const role of deps.tokens.roleGrants(this.namespace)) {
      names ??= await policies.list(this.namespace);
      const entityId = role.isOrphan && !role.hasEntityAliases ? '' : identity.member(this.namespace, []);
      const client = this.#add({
        type: 'role',
        name: `token/roles/${role.name}`,
        token: this.#token(entityId, role.policiesFor([]) ?? [], role.parameters),
        objects: [`auth/token/roles/${role.name}`],
        alternatives: (await mapSharing(names, (name) => role.policiesFor([name]))).filter((one) => one !== undefined),
      });
      this.#tokenRoles.set(role.name, client);
      if (role.hasEntityAliases)
        this.unknown.push(
          'A token role has allowed_entity_aliases: its users can act as the entities of those aliases.',
        );
    }
    return unknown.length === 0;
  }

  async #addGrant({ mount, grant }: MountGrant): Promise<void> {
    await loopShare();
    const { type, alias, parameters, aliasMetadata } = grant;
    const claim = {
      mountAccessor: mount.accessor,
      name: alias?.name ?? ANY_LOGIN,
      customMetadata: parameters.aliasMetadata ?? {},
    };
    const { entityId, storedId } = await this.#simulation.identity.login(this.namespace, claim, grant.groupAliases);
    const policies = policyNames(parameters.noDefaultPolicy ? grant.policies : [...grant.policies, 'default']);
    // Such a login is refused.
    if (policies.includes('root')) return;
    const token = this.#token(entityId, policies, parameters, mount);
    const client = this.#add({
      type: type === 'config' ? 'role' : type,
      name: mount.path + (type === 'user' || type === 'role' ? grant.name : grant.path),
      entityId: storedId,
      token: withLogin(token, mount.accessor, alias?.metadata ?? aliasMetadata),
      objects: [grantPath({ mount, grant }), ...(storedId ? [`identity/entity/id/${storedId}`] : [])],
      unknown: grant.unknown,
    });
    if (parameters.policies.some((name) => name.includes('{{')))
      this.unknown.push(`A role of ${this.namespace.path}auth/${mount.path} takes policy names from each login.`);
    if (storedId) this.#logins.set(`${mount.accessor} ${storedId}`, client);
    if (alias) return;
    const roles = this.#roles.get(mount.accessor) ?? [];
    roles.push({ client, grant });
    this.#roles.set(mount.accessor, roles);
  }

  /** Groups, agents, and the entities that no user or role stands for. */
  async addIdentities(): Promise<void> {
    const { identity } = this.#simulation;
    for await (const group of identity.groups(this.namespace)) {
      await loopShare();
      // A member of an external group has logged in there. Without that alias, a templated deny would cover too much.
      const mountAccessor = group.alias?.mountAccessor ?? '';
      const entityId = identity.member(this.namespace, [group], group.alias && { mountAccessor, name: ANY_LOGIN });
      const keys = Object.keys(this.#roles.get(mountAccessor)?.[0]?.grant.aliasMetadata ?? {});
      const metadata = Object.fromEntries(keys.map((key) => [key, ANY_LOGIN]));
      const token = withLogin(this.#token(entityId, []), mountAccessor, metadata);
      const unknown = group.type === 'external' ? 'its members are known only as of their last login' : undefined;
      this.#add({ type: 'group', name: `group/${group.name}`, token, objects: identityPaths('group', group), unknown });
    }
    const { issuers, agents } = await identity.agents(this.namespace);
    const agentsByEntity = new Map(agents.map((agent) => [agent.entityId, agent]));
    for (const { accessor } of issuers) this.delegations.set(accessor, { agents: [], subjects: [] });
    for await (const entity of identity.entities(this.namespace)) {
      await loopShare();
      const own = this.#entityClient(entity);
      const agent = agentsByEntity.get(entity.id);
      const trusted = issuers.filter(({ accessor }) => entity.aliases.some((one) => one.mountAccessor === accessor));
      for (const { accessor, policies } of trusted) {
        const token: TokenEntry = { ...own.token, policies, type: 'batch', limits: [] };
        this.delegations.get(accessor)?.subjects.push({ ...own, token });
        if (!agent) continue;
        const unknown = 'its issuer decides for whom it acts, and can narrow each token';
        const client = this.#add({ ...own, type: 'agent', name: `agent/${agent.name}`, token, unknown });
        const ceiling = { ...token, policies: agent.ceiling, noIdentityPolicies: true };
        if (!(await identity.resolve(token)).isDisabled)
          this.delegations.get(accessor)?.agents.push({ ...client, token: ceiling });
      }
      const logins = entity.aliases.filter((alias) => this.#addAlias(this.#entityClient(entity, [alias]), alias));
      if (logins.length === 0 && !(agent && trusted.length > 0))
        this.#add({ ...own, precondition: 'only with a token: no user or role is known to log in as this entity' });
    }
  }

  /** @param logins the aliases that may name it */
  #entityClient(entity: EntityView, logins = entity.aliases): Client {
    const { id, name, aliases } = entity;
    const hasRoleId = aliases.some((alias) => isRoleAlias(alias) && name.includes(alias.name));
    const fields = { entityId: id, token: this.#token(id, []), objects: identityPaths('entity', entity), tokens: [] };
    const [known] = /^entity_[\da-f-]+$/.test(name) ? publicAliasNames({ ...entity, aliases: logins }) : [];
    // A generated name says nothing to people.
    const accessor = logins.find((alias) => alias.name === known)?.mountAccessor;
    const mount = accessor && this.#simulation.deps.router.byAccessor(accessor);
    const shown = mount && known ? mount.entry.path + known : `entity/${hasRoleId ? id : name}`;
    return { ...fields, type: 'entity', name: shown };
  }

  /** @returns whether a user or role lets the entity log in with this alias */
  #addAlias(entity: Client, { mountAccessor, metadata }: EntityView['aliases'][number]): boolean {
    const { entityId } = entity.token;
    const key = `${mountAccessor} ${entityId}`;
    const roles = this.#roles.get(mountAccessor);
    if (this.#logins.has(key) || !roles) return this.#logins.has(key);
    const role =
      this.#roleOf(mountAccessor, 'aliasMetadata', metadata) ?? (roles.length === 1 ? roles[0]?.client : undefined);
    const mountPath = this.#simulation.deps.router.byAccessor(mountAccessor)?.entry.path ?? '';
    const token = role ? { ...role.token, entityId } : this.#token(entityId, ['default']);
    const client = this.#add({
      ...entity,
      login: role?.name ?? mountPath,
      token: withLogin(token, mountAccessor, metadata),
      objects: [...entity.objects, ...(role?.objects ?? [])],
      sharedLogins: roles,
      // Another role may lack a deny of the one that it used last.
      alternatives: role && roles.length > 1 ? [['default']] : [],
    });
    this.#logins.set(key, client);
    return true;
  }

  /** Counts each token for the login that would issue the same today, and groups the others. */
  async addTokens(): Promise<void> {
    const { deps, identity } = this.#simulation;
    const groups = new Map<string, Client>();
    for await (const token of deps.tokens.all(this.namespace)) {
      await loopShare();
      if (token.wrapping) continue;
      const use = { saltedId: token.saltedId, expiresMs: token.expiresMs };
      const { id: entityId } = await identity.resolve(token);
      const accessor = deps.router.mount(this.namespace, token.path)?.entry.accessor ?? '';
      const role = this.#tokenRoles.get(token.role) ?? this.#roleOf(accessor, 'internal', token.internal);
      if (role && (token.role || role.token.policies.every((name) => token.policies.includes(name))))
        role.tokens.push(use);
      const login = this.#logins.get(`${accessor} ${entityId}`);
      if (login && keyOf(login.token) === keyOf(token)) {
        login.tokens.push(use);
        continue;
      }
      const names = { name: `token/${token.displayName}`, login: clientName(token), origin: (login ?? role)?.name };
      const key = JSON.stringify([names, entityId, keyOf(token), await deps.tokens.creatorsOf(token)]);
      const objects = ['auth/token/accessors/', ...(entityId ? [`identity/entity/id/${entityId}`] : [])];
      const homeId = entityId ? namespaceIdOf(entityId) : this.namespace.id;
      const home = homeId === this.namespace.id ? undefined : ((await deps.namespaces.byId(homeId)) ?? ROOT_NAMESPACE);
      if (!groups.has(key)) groups.set(key, this.#add({ type: 'token', ...names, entityId, home, token, objects }));
      groups.get(key)?.tokens.push(use);
    }
  }
}

/** An agent that acts for an entity. */
export const delegated = (agent: Client, subject: Client): Client => ({
  ...agent,
  login: `for ${subject.name}`,
  entityId: subject.token.entityId,
  token: { ...subject.token, limits: [{ policies: agent.token.policies, entityId: agent.token.entityId }] },
  objects: [...agent.objects, ...subject.objects],
});
