import type { Acl, Capability } from '@coffer/core-api';
import { loopShare } from '@coffer/kernel';
import type { NamespaceRef } from '@coffer/sdk';
import type { PathRule, Permission } from '../rule.ts';
import { decidingLayer } from '../layered-acl.ts';

/** What changes at a path, or at those that a pattern stands for. */
export interface Change {
  readonly path: string;
  readonly gained: readonly Capability[];
  readonly lost: readonly Capability[];
  /** Parameters or times of wrapping are restricted otherwise. */
  readonly restrictions?: true;
}

/** A place where two sets of rules are compared: a path, under the name by which it is told. */
export interface Place {
  readonly name: string;
  readonly path: string;
}

/** Stands for what a pattern leaves open. No rule is likely to name it. */
const ANY = '~any~';

/** Where rules may make a difference: one path for each path or pattern. Those with placeholders are left out. */
export function placesOf(rules: readonly PathRule[]): readonly Place[] {
  const names = new Set(rules.map(({ path }) => path).filter((path) => !path.includes('{{')));
  return [...names].map((name) => {
    const parts = name.replace(/\*$/, ANY).split('/');
    return { name, path: parts.map((part) => (part === '+' ? ANY : part)).join('/') };
  });
}

/** What one set of rules grants at some places, and another does not. Other requests have their turn meanwhile. */
export async function compare(
  namespace: NamespaceRef,
  before: Acl,
  after: Acl,
  places: readonly Place[],
): Promise<readonly Change[]> {
  const restrictions = new Restrictions();
  const changes: Change[] = [];
  for (const { name, path } of places) {
    await loopShare();
    const [had, has] = [before, after].map((acl) =>
      acl.capabilities(namespace, path).filter((capability) => capability !== 'deny'),
    ) as [Capability[], Capability[]];
    const gained = has.filter((capability) => !had.includes(capability));
    const lost = had.filter((capability) => !has.includes(capability));
    const isOther =
      has.length > 0 && restrictions.at(before, namespace, path) !== restrictions.at(after, namespace, path);
    if (gained.length + lost.length > 0 || isOther)
      changes.push({ path: name, gained, lost, ...(isOther && had.length > 0 ? { restrictions: true } : {}) });
  }
  return changes;
}

/** What rules restrict, as texts that are compared; each is made once, since one rule may decide at many places. */
class Restrictions {
  readonly #texts = new Map<Permission | undefined, string>();

  at(whole: Acl, namespace: NamespaceRef, path: string): string {
    const own = decidingLayer(whole, { namespace, path, operation: 'read' })?.acl.deciding(namespace, path, 'read').own;
    const text = this.#texts.get(own) ?? textOf(own);
    this.#texts.set(own, text);
    return text;
  }
}

function textOf(own: Permission | undefined): string {
  const everywhere = own?.everywhere && textOf(own.everywhere);
  const { allowedParameters, deniedParameters, requiredParameters } = own ?? {};
  const values = [allowedParameters, deniedParameters].map((map) => [...(map ?? [])]);
  return JSON.stringify([
    values,
    requiredParameters,
    own?.minWrappingTtlSeconds,
    own?.maxWrappingTtlSeconds,
    own?.controlGroup,
    own?.requiredMfa,
    everywhere,
  ]);
}
