import type { Access, Acl, Capability, Decision, Route, Router } from '@coffer/core-api';
import type { Clock } from '@coffer/kernel';
import { foldName, foldPath } from '@coffer/sdk';
import type { Fields, FoldedPlaces, NamespaceRef, Operation } from '@coffer/sdk';
import { isDeniedByOtherPath, isGrant } from '@coffer/core-authorizer';
import { AddressKeys, ruleAt } from './client-address.ts';
import { restrictedBy, usable } from './combine.ts';
import { decideWithProjectGrants } from './project-grants.ts';
import { ruleBytes } from './rule-bytes.ts';
import { UNRESTRICTED, decideByRules, isFinal, restrictionsOf } from './rule-decision.ts';
import { RuleTable } from './rule-table.ts';
import type { PathRule, Permission, PlacedRule } from './rule.ts';
import { isConditional, requiredMfaOf } from './rule.ts';
import { mayLieBelow } from './segment-rule.ts';
import { strictest, variantsOf } from './unusable-values.ts';
import { fieldsOf, otherPathsOf, restrictionsOfOtherPaths } from './other-paths.ts';
import type { MatchedPath, RuleLookup } from './other-paths.ts';

/** A policy as it applies to one caller: templates are filled. */
export interface AppliedPolicy {
  readonly name: string;
  readonly namespaceId: string;
  /** Path of the policy's namespace: its rules' paths are below. */
  readonly namespacePath: string;
  readonly rules: readonly PathRule[];
}

/** The rules that decide of a path. */
export interface Deciding {
  /** The path in its one spelling, the namespace included. */
  readonly path: string;
  readonly own?: Permission | undefined;
  /** For the same path without the slash at its end: it has to grant, too. */
  readonly bare?: Permission | undefined;
  /** How the paths of rules are read for it. */
  readonly spell: (path: string) => string;
}

/** Of the capabilities that `describe` tells. Vault's order, which clients may have kept. */
const SHOWN_ORDER = [
  'create',
  'delete',
  'list',
  'read',
  'sudo',
  'update',
  'patch',
  'scan',
  'subscribe',
  'recover',
] as const;

/** What rules ask about paths. */
export type NameRouter = Pick<Router, 'route' | 'foldsNames'>;

/**
 * Sets of folded places that are remembered: as many as there are declared paths with names, at each depth of mounts.
 */
const TABLES_MAX = 100;

/** Rules as clients of some addresses have them that are remembered. */
const PLACES_MAX = 100;

/** What an ACL without rules takes in memory. */
const EMPTY_BYTES = 1200;

/** Fewer of either are remembered where rules are many. */
const COPIES_BYTES_MAX = 2 ** 24;

/**
 * The rules of a caller, compiled. Where names of a path fold, the path is judged in its one spelling by rules that are
 * read alike: a rule for `users/Admin` holds for `users/admin`, and for each other spelling that is asked for.
 */
export class CompiledAcl implements Acl {
  /** Without the rules of `#base`. */
  readonly #own: readonly AppliedPolicy[];
  readonly #base: CompiledAcl | undefined;
  /** With the rules that have an unusable template value, which its own tables omit. Each must allow a request too. */
  readonly #variants: readonly CompiledAcl[];
  readonly #hasProjectGrants: boolean;
  /** The same rules without those grants, once a decision has needed them. */
  #ordinary: CompiledAcl | undefined;
  readonly #clock: Clock;
  readonly #router: NameRouter;
  readonly #address: string | undefined;
  readonly #addresses: AddressKeys;
  /** The same rules for clients elsewhere, by what tells their addresses apart. */
  readonly #elsewhere = new Map<string, CompiledAcl>();
  #rules: readonly PlacedRule[] = [];
  /** The rules as they are written. */
  #written = new RuleTable([]);
  /** Whether another spelling could be meant by any of them: few have capitals, or a slash at their end. */
  #mayBeSpelled = false;
  /** The rules with names folded, by the places of these. */
  readonly #folded = new Map<string, RuleTable>();
  /** What one table of the rules takes. */
  #tableBytes = 0;
  /** When the first of the rules ends, in milliseconds since 1970: from then on others decide. */
  #validUntilMs = Number.POSITIVE_INFINITY;

  /**
   * @param router knows which names of a path fold, and what the fields of its parameters are
   * @param address the client's; left out, rules for some addresses grant nothing
   * @param base more rules of the same policies, for the same address: they are shared, not compiled again
   */
  constructor(
    policies: readonly AppliedPolicy[],
    clock: Clock,
    router: NameRouter,
    address?: string,
    base?: CompiledAcl,
  ) {
    this.#own = policies;
    this.#base = base;
    this.#variants = variantsOf(policies).map((variant) => new CompiledAcl(variant, clock, router, address, base));
    this.#hasProjectGrants =
      (base !== undefined && base.#hasProjectGrants) ||
      policies.some(({ rules }) => rules.some(({ isProjectGrant }) => isProjectGrant));
    this.#clock = clock;
    this.#router = router;
    this.#address = address;
    this.#addresses = new AddressKeys(policies.flatMap(({ rules }) => rules));
    this.#compile();
  }

  /** All policies with all their rules. */
  get policies(): readonly AppliedPolicy[] {
    if (!this.#base) return this.#own;
    const own = new Map(this.#own.map(({ name, rules }) => [name, rules]));
    return this.#base.policies.map((policy) => {
      const more = own.get(policy.name);
      return more ? { ...policy, rules: [...policy.rules, ...more].sort(byLine) } : policy;
    });
  }

  /** Roughly what it takes in memory beside its base: more, once other spellings and addresses have been asked for. */
  get bytes(): number {
    // A copy keeps the base's copy in memory, also when the base has dropped it.
    const ofBase = this.#base ? this.#base.#tableBytes : 0;
    let sum = EMPTY_BYTES + this.#tableBytes + (this.#tableBytes + ofBase) * this.#folded.size;
    for (const there of this.#elsewhere.values()) sum += there.bytes + ofBase;
    for (const variant of this.#variants) sum += variant.bytes;
    return sum + (this.#ordinary?.bytes ?? 0);
  }

  /** When time alone may first change what is decided, in milliseconds since 1970. */
  get validUntilMs(): number {
    this.#refresh();
    return this.#validUntilMs;
  }

  #hasRoomFor(copies: ReadonlyMap<string, unknown>, countMax: number): boolean {
    return copies.size < countMax && copies.size * this.#tableBytes < COPIES_BYTES_MAX;
  }

  /** The same rules for a client at an address. */
  at(address: string): CompiledAcl {
    const base = this.#base;
    if (!this.#addresses.differ && !(base && base.#addresses.differ)) return this;
    const key = this.#addresses.keyOf(address) + (base ? base.#addresses.keyOf(address) : '');
    let there = this.#elsewhere.get(key);
    if (!there) {
      if (!this.#hasRoomFor(this.#elsewhere, PLACES_MAX)) this.#elsewhere.clear();
      there = new CompiledAcl(this.#own, this.#clock, this.#router, address, base?.at(address));
      this.#elsewhere.set(key, there);
    }
    return there;
  }

  /** What other policies would allow. */
  withPolicies(policies: readonly AppliedPolicy[], address: string): CompiledAcl {
    return new CompiledAcl(policies, this.#clock, this.#router, address);
  }

  /** Anew from the rules that have not ended: an ended rule neither grants, denies nor hides another. */
  #compile(): void {
    const nowMs = this.#clock.nowMs();
    const base = this.#base;
    // Asking also has the base drop its rules that have ended.
    this.#validUntilMs = base?.validUntilMs ?? Number.POSITIVE_INFINITY;
    const rules: PlacedRule[] = [];
    for (const policy of this.#own) {
      const { name, namespaceId, namespacePath } = policy;
      const source = { name, namespaceId, ...(namespacePath === '' ? {} : { namespacePath }) };
      for (const rule of policy.rules) {
        if (rule.expiresMs !== undefined) {
          if (rule.expiresMs <= nowMs) continue;
          this.#validUntilMs = Math.min(this.#validUntilMs, rule.expiresMs);
        }
        if (rule.unusable) continue;
        const { path, reach } = rule;
        const above = policy.namespacePath;
        const there = ruleAt(rule, this.#address);
        const whole = { ...there, path: above + path, ...(reach === undefined ? {} : { reach: above + reach }) };
        rules.push({ policy: source, rule: whole });
      }
    }
    this.#rules = rules;
    this.#written = new RuleTable(rules, undefined, base && base.#written);
    this.#tableBytes = rules.reduce((sum, { rule }) => sum + ruleBytes(rule), this.#written.inheritedBytes);
    this.#mayBeSpelled =
      (base !== undefined && base.#mayBeSpelled) ||
      rules.some(({ rule: { path } }) => path.endsWith('/') || foldName(path) !== path);
    this.#folded.clear();
  }

  #refresh(): void {
    if (this.#validUntilMs !== Number.POSITIVE_INFINITY && this.#validUntilMs <= this.#clock.nowMs()) this.#compile();
  }

  /** The path in its one spelling, the namespace included, and the rules that are read alike. */
  #spelled(namespace: NamespaceRef, path: string): readonly [string, RuleTable] {
    const route = this.#router.foldsNames(namespace, path) ? this.#router.route(namespace, path) : undefined;
    if (!route?.folded) return [namespace.path + path, this.#written];
    const full = namespace.path + route.spelledPath;
    return [
      full,
      this.#mayBeSpelled ? this.#tableFor(route.folded, namespace.path + route.mount.prefix) : this.#written,
    ];
  }

  /** @param above the path of the mount */
  #tableFor(folded: FoldedPlaces, above: string): RuleTable {
    const depth = above.split('/').length - 1;
    const key = JSON.stringify([depth, folded]);
    let table = this.#folded.get(key);
    if (!table) {
      if (!this.#hasRoomFor(this.#folded, TABLES_MAX)) this.#folded.clear();
      const base = this.#base && this.#base.#tableFor(folded, above);
      table = new RuleTable(this.#rules, (path) => foldPath(path, folded, depth), base);
      this.#folded.set(key, table);
    }
    return table;
  }

  /** What `decide` asks, for who wants to know why. */
  deciding(namespace: NamespaceRef, path: string, operation: Operation): Deciding {
    this.#refresh();
    const [full, table] = this.#spelled(namespace, path);
    const isList = operation === 'list' || operation === 'scan';
    const own = table.find(full, isList);
    return { path: full, own, bare: own && !isList ? table.findBare(full) : undefined, spell: table.spell };
  }

  /** All rules that have to grant a request, including those with an unusable template value. */
  permissions(namespace: NamespaceRef, path: string, operation: Operation): readonly Permission[] {
    return [this, ...this.#variants].flatMap((acl) => permissionsOf(acl.deciding(namespace, path, operation)));
  }

  #withoutProjectGrants(): CompiledAcl {
    if (!this.#hasProjectGrants) return this;
    if (this.#ordinary) return this.#ordinary;
    const own = this.#own.map((policy) => ({ ...policy, rules: policy.rules.filter((rule) => !rule.isProjectGrant) }));
    const base = this.#base && this.#base.#withoutProjectGrants();
    this.#ordinary = new CompiledAcl(own, this.#clock, this.#router, this.#address, base);
    return this.#ordinary;
  }

  decide(access: Access, route?: Route): Decision {
    if (!this.#hasProjectGrants) return this.#decideByAll(access, route);
    return decideWithProjectGrants({ decide: (one) => this.#decideByAll(one) }, this.#withoutProjectGrants(), access);
  }

  #decideByAll(access: Access, route?: Route): Decision {
    const decision = access.withFolder ? this.#decideWithFolder(access) : this.#decide(access, route);
    if (this.#variants.length === 0) return decision;
    const others = this.#variants.map((variant) => variant.#decideByAll(access));
    return strictest(decision, others, access);
  }

  /** See `Access.withFolder`. */
  #decideWithFolder(access: Access): Decision {
    const folder = { ...access, path: access.path.slice(0, -'/*'.length) };
    const { path, own } = this.deciding(folder.namespace, folder.path, folder.operation);
    if (!own) return this.#decide(access);
    const coversContents =
      !access.only && this.#written.findAll(`${path}/`).some((rule) => rule.path === `${own.path}/`);
    return restrictedBy(this.#decide(folder), coversContents ? [] : [this.#decide(access)], access);
  }

  /** Decides by the rules for the request's path, and for the other paths to its object. */
  #decide(access: Access, knownRoute?: Route): Decision {
    if (access.operation === 'help') return UNRESTRICTED;
    const decision = this.#decideOwnPath(access);
    if (!isGrant(decision)) return decision;
    const route = knownRoute ?? this.#router.route(access.namespace, access.path);
    if (!route) return decision;
    const others = otherPathsOf(route, access);
    if (others.length === 0) return decision;
    const lookup: RuleLookup = {
      router: this.#router,
      match: (request) => this.#match(request),
      decide: (request) => this.#decideOwnPath(request),
    };
    const restrictions = restrictionsOfOtherPaths(lookup, access, route, others);
    return restrictions.length === 0 ? decision : restrictedBy(decision, restrictions, access);
  }

  #match({ namespace, path, operation }: Access): MatchedPath {
    const [full, table] = this.#spelled(namespace, path);
    const { own } = this.deciding(namespace, path, operation);
    const matching = spellingsOf(full).flatMap((spelling) => table.findAll(spelling));
    return { path: full, rules: own ? [own, ...matching.filter((rule) => rule.path !== own.path)] : matching };
  }

  #decideOwnPath(access: Access): Decision {
    const { namespace, path, operation } = access;
    const fields = (): Fields => fieldsOf(this.#router.route(namespace, path));
    const decision = decideByRules(permissionsOf(this.deciding(namespace, path, operation)), access, fields);
    if (!access.only || isFinal(decision, access)) return decision;
    const [full, table] = this.#spelled(namespace, path);
    const restrictions = spellingsOf(full).flatMap((one) => restrictionsOf(table.findAll(one), access, fields));
    // An event shows a part of what a read returns.
    if (access.eventType) restrictions.push(this.#decide({ ...access, eventType: undefined }));
    return restrictedBy(UNRESTRICTED, restrictions, access);
  }

  capabilities(namespace: NamespaceRef, asked: string): readonly Capability[] {
    const byAll = this.#capabilitiesByAll(namespace, asked);
    if (!this.#hasProjectGrants) return byAll;
    return usable(this, namespace, asked, [...byAll, ...this.#withoutProjectGrants().capabilities(namespace, asked)]);
  }

  #capabilitiesByAll(namespace: NamespaceRef, asked: string): readonly Capability[] {
    this.#refresh();
    const [path, table] = this.#spelled(namespace, asked.startsWith('/') ? asked.slice(1) : asked);
    const permission = table.find(path, true);
    if (!permission || permission.denied) return ['deny'];
    const others = this.#variants.map((variant) => variant.#capabilitiesByAll(namespace, asked));
    const granted = [...permission.capabilities].filter((one) => others.every((other) => other.includes(one)));
    const usable = granted.filter((one) => !isDeniedByOtherPath(this, { namespace, path: asked }, one));
    return usable.length > 0 ? usable.sort() : ['deny'];
  }

  conditions(): ReturnType<Acl['conditions']> {
    if (this.#variants[0]) return this.#variants[0].conditions();
    this.#refresh();
    const own = this.#rules.filter(({ rule }) => isConditional(rule)).map((rule) => requiredMfaOf([rule]));
    return [...(this.#base?.conditions() ?? []), ...own];
  }

  touches(namespace: NamespaceRef, prefix: string): boolean {
    this.#refresh();
    // Names that fold lie below mounts: the rules as they are written tell as much.
    const { exact, prefixes, segments } = this.#written.contents();
    const full = namespace.path + prefix;
    const grants = (permission: Permission): boolean => !permission.denied && permission.capabilities.size > 0;
    for (const [path, permission] of exact)
      if (grants(permission) && (path.startsWith(full) || `${path}/` === full)) return true;
    for (const [path, permission] of prefixes)
      if (grants(permission) && (path.startsWith(full) || full.startsWith(path))) return true;
    return segments.some((rule) => grants(rule.permission) && mayLieBelow(rule, full));
  }

  describe(): ReturnType<Acl['describe']> {
    this.#refresh();
    const shown = (permissions: Iterable<readonly [string, Permission]>) =>
      Object.fromEntries([...permissions].map(([path, permission]) => [path, described(permission)]));
    const { prefixes, segments, reaches } = this.#written.contents();
    const byPattern = [...segments, ...reaches].map(({ permission }) => [permission.path, permission] as const);
    const globs = [...prefixes, ...byPattern];
    return { root: false, exactPaths: shown(this.#exactPermissions()), globPaths: shown(globs) };
  }

  /** What exact rules say, as `decide` reads them: two that are one path add up. */
  #exactPermissions(): ReadonlyMap<string, Permission> {
    if (!this.#mayBeSpelled) return this.#written.contents().exact;
    const found = new Map<string, Permission>();
    for (const policy of this.policies) {
      for (const rule of policy.rules) {
        const namespace = { id: policy.namespaceId, path: policy.namespacePath };
        const [path, table] = this.#spelled(namespace, rule.path);
        const permission = table.findExact(path);
        if (permission) found.set(path, permission);
      }
    }
    return found;
  }
}

const byLine = (a: PathRule, b: PathRule): number => (a.line ?? 0) - (b.line ?? 0);

/** All that have to grant a request. */
function permissionsOf({ own, bare }: Deciding): readonly Permission[] {
  if (!own) return [];
  if (!bare && !own.everywhere) return [own];
  return [own, own.everywhere, bare, bare?.everywhere].filter((permission) => permission !== undefined);
}

/** A folder is the same place with and without its trailing slash. */
const spellingsOf = (path: string): readonly string[] => (path.endsWith('/') ? [path, path.slice(0, -1)] : [path]);

/** As `sys/internal/ui/resultant-acl` shows it. TTLs in seconds. */
function described(permission: Permission): { readonly capabilities: readonly string[] } {
  const { capabilities, requiredParameters, minWrappingTtlSeconds: min, maxWrappingTtlSeconds: max } = permission;
  const granted = SHOWN_ORDER.filter((capability) => capabilities.has(capability));
  const table = (name: string, parameters: ReadonlyMap<string, readonly unknown[]> | undefined): object =>
    parameters && parameters.size > 0 ? { [name]: Object.fromEntries(parameters) } : {};
  return {
    capabilities: granted.length === 0 || permission.denied ? ['deny'] : granted,
    ...table('allowed_parameters', permission.allowedParameters),
    ...table('denied_parameters', permission.deniedParameters),
    ...(requiredParameters && requiredParameters.length > 0 ? { required_parameters: requiredParameters } : {}),
    ...(min ? { min_wrapping_ttl: min } : {}),
    ...(max ? { max_wrapping_ttl: max } : {}),
  };
}
