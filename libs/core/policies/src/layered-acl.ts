import type { Access, Acl, Capability, Decision, NamespacePolicies } from '@coffer/core-api';
import { isGrant } from '@coffer/core-authorizer';
import { assert } from '@coffer/kernel';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';
import { decidedIn, denyApproval, restrictedBy, usable } from './combine.ts';
import { CompiledAcl } from './compiled-acl.ts';
import type { AppliedPolicy } from './compiled-acl.ts';
import { JointAcl } from './joint-acl.ts';
import { isFinal } from './rule-decision.ts';

/** The policies that a token has in one namespace. */
export interface Layer {
  readonly acl: CompiledAcl;
  /** Left out for the token's own namespace. */
  readonly source?: NamespacePolicies;
}

/** The layers below a token's namespace, by namespace path, each after its ancestors. */
export type Layers = ReadonlyMap<string, Layer>;

/**
 * The policies of a token's namespace, and those of its groups in descendant namespaces. Rules of different namespaces
 * never merge or outrank each other.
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

  /**
   * Combines namespaces. The outermost one that grants or denies a request decides it, under the restrictions of those
   * above it.
   *
   * @returns also the layer whose rules explain the decision
   */
  combine(access: Access): { readonly decision: Decision; readonly layer: Layer } {
    const { namespace, path, grantedIn, only } = access;
    const results = this.#layersAt(namespace, path)
      .filter(({ source }) => !source || !grantedIn || grantedIn.path.startsWith(source.namespace.path))
      .map((layer) => ({ layer, decision: decideBy(layer, { ...access, only: undefined }) }));
    const final = results.find(({ decision }) => isFinal(decision, access));
    const nearest = results.findLast(({ decision }) => !isGrant(decision) && decision.cause !== 'no-rule');
    const chosen = final ?? nearest ?? results.at(-1);
    assert(chosen !== undefined, "the token's own namespace is a layer");
    if (!final && !only) return chosen;
    const above = results.slice(0, results.indexOf(chosen)).map(({ layer }) => layer);
    const restrictions = above.map((layer) =>
      denyApproval(decideBy(layer, { ...access, only: only ?? 'restrictions' })),
    );
    const decision = restrictedBy(only ? decideBy(chosen.layer, access) : chosen.decision, restrictions, access);
    return { decision, layer: above[restrictions.indexOf(decision)] ?? chosen.layer };
  }

  decide(access: Access): Decision {
    return this.combine(access).decision;
  }

  /** With other rules for one of its namespaces. */
  replacing({ path }: NamespaceRef, acl: CompiledAcl): LayeredAcl {
    const layer = this.#below.get(path);
    if (!layer) return new LayeredAcl(acl, this.#below, this.#address);
    return new LayeredAcl(this.#home.acl, new Map(this.#below).set(path, { ...layer, acl }), this.#address);
  }

  #downTo({ path }: NamespaceRef): Acl {
    const kept = new Map<string, Layer>();
    for (const [prefix, layer] of this.#below) if (path.startsWith(prefix)) kept.set(prefix, layer);
    return new LayeredAcl(this.#home.acl, kept, this.#address);
  }

  capabilities(namespace: NamespaceRef, asked: string): readonly Capability[] {
    const path = asked.startsWith('/') ? asked.slice(1) : asked;
    const granted: Capability[] = [];
    for (const { acl } of this.#layersAt(namespace, path)) {
      if (acl.deciding(namespace, path, 'list').own?.denied) break;
      granted.push(...acl.capabilities(namespace, asked));
    }
    return usable(this, namespace, asked, granted);
  }

  get parts(): readonly Acl[] {
    return [this.#home, ...this.#below.values()].map(({ acl }) => acl);
  }

  conditions(): ReturnType<Acl['conditions']> {
    return this.parts.flatMap((acl) => acl.conditions());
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
      const effective = this.#downTo(layer.source?.namespace ?? ROOT_NAMESPACE);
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

const decideBy = ({ acl, source }: Layer, access: Access): Decision =>
  source ? decidedIn(acl.decide(access), source.namespace) : acl.decide(access);

/** All policies that bear on a token's decisions, its own first. */
export function policiesIn(acl: Acl): readonly AppliedPolicy[] {
  if (acl instanceof JointAcl || acl instanceof LayeredAcl) return acl.parts.flatMap(policiesIn);
  return acl instanceof CompiledAcl ? acl.policies : [];
}

/** The token's own rules that explain a decision; undefined for a root token and for a disabled entity. */
export function decidingLayer(whole: Acl, access: Access): Layer | undefined {
  const acl = whole instanceof JointAcl ? whole.own : whole;
  if (acl instanceof LayeredAcl) return acl.combine(access).layer;
  return acl instanceof CompiledAcl ? { acl } : undefined;
}
