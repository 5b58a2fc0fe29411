import type { Acl, Capability, Decision, NamespacePolicies } from '@coffer/core-api';
import { isUnconditional } from '@coffer/core-authorizer';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { NamespaceRef, Operation } from '@coffer/sdk';
import { NEEDED, permissionsOf } from './compiled-acl.ts';
import type { CompiledAcl } from './compiled-acl.ts';

/** The policies that a token has in one namespace. */
export interface Layer {
  readonly acl: CompiledAcl;
  /** Left out for the token's own namespace. */
  readonly source?: NamespacePolicies;
}

/** The layers below a token's namespace, by namespace path, each after its ancestors. */
export type Layers = ReadonlyMap<string, Layer>;

type Question = Parameters<Acl['decide']>;

/**
 * The policies of a token's namespace, and those of its groups in descendant namespaces. Rules of different namespaces
 * never merge or outrank each other. The outermost namespace whose rule has the capability, or denies, decides alone.
 */
export class LayeredAcl implements Acl {
  readonly #home: Layer;
  readonly #below: Layers;
  readonly #address: string | undefined;

  /** @param home already for `address` */
  constructor(home: CompiledAcl, below: Layers, address: string | undefined) {
    this.#home = { acl: home };
    this.#below = below;
    this.#address = address;
  }

  #atAddress(layer: Layer): Layer {
    return this.#address === undefined ? layer : { ...layer, acl: layer.acl.at(this.#address) };
  }

  /** The layers that contain a path, outermost first. The path may begin with namespaces. */
  #layersAt(namespace: NamespaceRef, path: string): readonly Layer[] {
    const full = namespace.path + path;
    const layers = [this.#home];
    for (const [prefix, layer] of this.#below) if (full.startsWith(prefix)) layers.push(this.#atAddress(layer));
    return layers;
  }

  /** The layer that decides. If no rule has the capability: the innermost one, preferably with a matching rule. */
  layerFor(...question: Question): Layer {
    const [namespace, path, operation, , , wantsSudo] = question;
    const layers = this.#layersAt(namespace, path);
    if (layers.length === 1 || operation === 'help') return this.#home;
    let withoutSudo: Layer | undefined;
    let matching: Layer | undefined;
    for (const layer of layers) {
      const rules = permissionsOf(layer.acl.deciding(namespace, path, operation));
      if (rules.length > 0) matching = layer;
      if (!rules.some(({ denied, capabilities }) => denied || capabilities.has(NEEDED[operation]))) continue;
      if (!wantsSudo) return layer;
      const decision = decideBy(layer, question);
      if (decision.allowed && decision.sudo) return layer;
      withoutSudo ??= layer;
      if (!isUnconditional(decision)) break;
    }
    return withoutSudo ?? matching ?? layers.at(-1) ?? this.#home;
  }

  decide(...question: Question): Decision {
    const layer = this.layerFor(...question);
    const decision = decideBy(layer, question);
    if (!layer.source) return decision;
    const { namespace } = layer.source;
    const { allowed, controlGroup } = decision;
    const [, , operation] = question;
    const factors = controlGroup?.factors.map((factor) => ({ ...factor, namespaceId: namespace.id }));
    return {
      ...decision,
      policyNamespace: namespace,
      ...(factors && { controlGroup: { ...controlGroup, factors } }),
      // An ancestor may decide the other of the two.
      ...(allowed && (operation === 'create' || operation === 'update') && { onlyAs: operation }),
    };
  }

  /** With other rules for one of its namespaces. */
  replacing({ path }: NamespaceRef, acl: CompiledAcl): LayeredAcl {
    const layer = this.#below.get(path);
    if (!layer) return new LayeredAcl(acl, this.#below, this.#address);
    return new LayeredAcl(this.#home.acl, new Map(this.#below).set(path, { ...layer, acl }), this.#address);
  }

  downTo({ path }: NamespaceRef): Acl {
    const kept = new Map<string, Layer>();
    for (const [prefix, layer] of this.#below) if (path.startsWith(prefix)) kept.set(prefix, layer);
    return new LayeredAcl(this.#home.acl, kept, this.#address);
  }

  capabilities(namespace: NamespaceRef, asked: string): readonly Capability[] {
    const path = asked.startsWith('/') ? asked.slice(1) : asked;
    const granted = new Set<Capability>();
    for (const { acl } of this.#layersAt(namespace, path)) {
      if (acl.denies(namespace, path, 'list')) break;
      for (const capability of acl.capabilities(namespace, asked)) if (capability !== 'deny') granted.add(capability);
    }
    return granted.size > 0 ? [...granted].sort() : ['deny'];
  }

  denies(namespace: NamespaceRef, path: string, operation: Operation): boolean {
    return this.layerFor(namespace, path, operation, {}, undefined).acl.denies(namespace, path, operation);
  }

  maySubscribe(namespace: NamespaceRef, path: string, eventType: string): boolean {
    for (const { acl } of this.#layersAt(namespace, path)) {
      const rules = permissionsOf(acl.deciding(namespace, path, 'read'));
      if (rules.some(({ denied, capabilities }) => denied || capabilities.has('subscribe')))
        return acl.maySubscribe(namespace, path, eventType);
    }
    return false;
  }

  touches(namespace: NamespaceRef, prefix: string): boolean {
    if (this.#home.acl.touches(namespace, prefix)) return true;
    const full = namespace.path + prefix;
    for (const [path, layer] of this.#below) {
      const overlaps = full.startsWith(path) || path.startsWith(full);
      if (overlaps && this.#atAddress(layer).acl.touches(namespace, prefix)) return true;
    }
    return false;
  }

  describe(): ReturnType<Acl['describe']> {
    const home = this.#home.acl.describe();
    const merged = { root: false, exactPaths: { ...home.exactPaths }, globPaths: { ...home.globPaths } };
    for (const layer of this.#below.values()) {
      const own = this.#atAddress(layer).acl.describe();
      const effective = this.downTo(layer.source?.namespace ?? ROOT_NAMESPACE);
      for (const kind of ['exactPaths', 'globPaths'] as const)
        for (const [path, rule] of Object.entries(own[kind])) {
          const capabilities = effective.capabilities(
            ROOT_NAMESPACE,
            kind === 'globPaths' && !path.includes('+') ? `${path}*` : path,
          );
          merged[kind][path] = Object.assign({}, merged[kind][path] ?? rule, { capabilities });
        }
    }
    return merged;
  }
}

const decideBy = ({ acl }: Layer, [namespace, path, operation, data, wrapTtlSeconds]: Question): Decision =>
  acl.decide(namespace, path, operation, data, wrapTtlSeconds);

/** The rules of the one namespace that decides a request. */
export const decidingLayer = (
  acl: Acl,
  ...question: Question
): { readonly acl: Acl; readonly source?: NamespacePolicies } =>
  acl instanceof LayeredAcl ? acl.layerFor(...question) : { acl };
