import type { Access, Acl, Capability, Located } from '@coffer/core-api';
import { capabilitiesOf, isGrant } from '@coffer/core-authorizer';
import { TRACE, WRITES, decideAll } from '@coffer/core-policies/analysis';
import type { TracedAccess, TracedDecision } from '@coffer/core-policies/analysis';
import { loopShare } from '@coffer/kernel';
import type { Infer, NamespaceRef } from '@coffer/sdk';
import type { changeShape } from './responses.ts';
import { CONDITIONS, DENIAL_EXPIRATION, GRANT_LIMITS } from './conditions.ts';
import type { Difference } from './conditions.ts';

/** What changes at a path, or at those that a pattern stands for. */
export type Change = Infer<typeof changeShape>;

/** A place where two sets of rules are compared: a path, under the name by which it is told. */
export interface Place {
  readonly name: string;
  readonly path: string;
  /** Whether conditions can differ there. */
  readonly isEdited: boolean;
  readonly storedPaths?: Access['storedPaths'];
}

const COMPARED = ['create', 'read', 'update', 'patch', 'delete', 'list', 'scan', 'subscribe', 'sudo'] as const;

/** What one set of rules grants at some places, and another does not. Other requests have their turn meanwhile. */
export async function compare(
  namespace: NamespaceRef,
  before: Acl,
  after: Acl,
  places: readonly Place[],
): Promise<readonly Change[]> {
  const changes: Change[] = [];
  for (const { name, path, isEdited, storedPaths } of places) {
    await loopShare();
    const [had, has] = [before, after].map((acl) =>
      capabilitiesOf({ acl }, { namespace, path, storedPaths }).filter((capability) => capability !== 'deny'),
    ) as [Capability[], Capability[]];
    const gained = has.filter((capability) => !had.includes(capability));
    const lost = had.filter((capability) => !has.includes(capability));
    const at = { namespace, path: path.replace(/^\//, ''), storedPaths };
    const conditions = isEdited && changedConditions(before, after, at, [...gained, ...lost]);
    if (gained.length + lost.length > 0 || conditions) changes.push({ path: name, gained, lost, ...conditions });
  }
  return changes;
}

/** @param reported the capabilities that are gained or lost at the client's address */
function changedConditions(
  before: Acl,
  after: Acl,
  at: Located,
  reported: readonly Capability[],
): Pick<Change, 'restrictions' | 'loosened' | 'tightened'> | undefined {
  type Entry = { condition: string; operations: string[]; indirect: boolean; description: string };
  const found = { loosened: new Map<string, Entry>(), tightened: new Map<string, Entry>() };
  for (const capability of COMPARED) {
    const add = (indirect: boolean, differences: readonly Difference[]): void => {
      for (const [direction, condition, text] of differences) {
        const description = indirect ? `${text}, where another route, namespace or token grants it` : text;
        const operations = [...(found[direction].get(description)?.operations ?? []), capability];
        found[direction].set(description, { condition, operations, indirect, description });
      }
    };
    const access: TracedAccess = {
      ...at,
      operation: capability === 'subscribe' || capability === 'sudo' ? 'read' : capability,
      [TRACE]: capability,
    };
    const [was, is] = [before.decide(access), after.decide(access)];
    if (isGrant(was) && isGrant(is)) {
      const differences = [...CONDITIONS, ...GRANT_LIMITS].flatMap((differ) => differ(was, is, capability));
      add(
        false,
        differences.length > 0 || capability !== access.operation
          ? differences
          : changedWithoutInput(before, after, { ...at, operation: capability }),
      );
      continue;
    }
    const direction = isGrant(is) ? 'loosened' : isGrant(was) ? 'tightened' : undefined;
    if (direction && !reported.includes(capability))
      add(false, [[direction, 'allowed_client_cidrs', `${isGrant(is) ? '' : 'no longer '}from other addresses`]]);
    if (isGrant(is) && WRITES.some((write) => write === capability)) add(false, unlikeOtherWrites(after, at, is));
    // A gained or lost capability says more than a restriction that changes in the same direction.
    if (capability !== 'sudo')
      add(
        true,
        changedRestrictions(before, after, access, capability).filter(([own]) => own !== direction),
      );
  }
  if (found.loosened.size + found.tightened.size === 0) return undefined;
  return { restrictions: true, loosened: [...found.loosened.values()], tightened: [...found.tightened.values()] };
}

/** A gained write that lacks the approval of the path's other writes. MFA cannot differ within a path. */
function unlikeOtherWrites(acl: Acl, at: Located, gained: TracedDecision): readonly Difference[] {
  const isHeld = (decision: TracedDecision): boolean => decision.effect === 'conditional' && !!decision.controlGroup;
  const isUnlike = !isHeld(gained) && WRITES.some((operation) => isHeld(decideAll(acl, { ...at, operation })));
  return isUnlike ? [['loosened', 'control_group', 'without approval']] : [];
}

/** A request that does not meet the constraints of a creator's rule is under the conditions of its wider rules. */
function changedWithoutInput(before: Acl, after: Acl, access: Access): readonly Difference[] {
  const [was, is] = [before.decide(access), after.decide(access)];
  if (isGrant(was) === isGrant(is)) return CONDITIONS.flatMap((differ) => differ(was, is, 'read'));
  return [
    [
      isGrant(is) ? 'loosened' : 'tightened',
      'deny',
      `${isGrant(is) ? '' : 'no longer '}without parameters or wrapping`,
    ],
  ];
}

/** For a request that is granted elsewhere. */
function changedRestrictions(
  before: Acl,
  after: Acl,
  access: TracedAccess,
  capability: Capability,
): readonly Difference[] {
  const indirect = { ...access, only: 'restrictions' } as const;
  const [was, is] = [before.decide(indirect), after.decide(indirect)];
  if (isGrant(was) !== isGrant(is))
    return [isGrant(is) ? ['loosened', 'deny', 'without being denied'] : ['tightened', 'deny', 'no longer']];
  return (isGrant(is) ? CONDITIONS : [DENIAL_EXPIRATION]).flatMap((differ) => differ(was, is, capability));
}
