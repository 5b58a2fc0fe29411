import type { Left } from '../translate/found.ts';
import { uuidOf } from '../uuid-of.ts';
import { Batches, inStepOrder } from './batches.ts';
import type { Here } from './here.ts';
import { keyOf } from './journal.ts';
import type { Journal, JournalRecord } from './journal.ts';
import { generationOf, labelOf, namespaceOf, objectsOf, readBackOf, versionOf } from './objects.ts';
import type { SourceObject } from './objects.ts';
import type { Part } from './part.ts';
import { dueAmong } from './pending.ts';
import { policyConflict } from './policy-checks.ts';
import type { Conflict } from './report.ts';
import type { Survey } from './survey.ts';
import { callOf } from './target.ts';
import type { Reader } from './target.ts';

/**
 * What a run does about one object. `adopt`: record what Coffer has as imported. `keep`: record it as Coffer's own.
 * Otherwise, the reason why it is rejected.
 */
export type Action = 'create' | 'replace' | 'adopt' | 'keep' | { readonly rejected: string };

/** The difference between the source and what was imported. Objects are known by `keyOf`. */
export class Plan {
  /** Objects without an action are left as they are. */
  readonly actions = new Map<string, Action>();
  /** Imported objects that are removed, because the source has deleted or recreated them. */
  readonly removals = new Set<string>();
  /** Records that are dropped without a request. */
  readonly forgotten = new Set<string>();
  /** Objects that, if they are replaced, are removed first, along with what depends on them. */
  readonly removedWhenReplaced = new Set<string>();
  /** Unchanged objects that are written again, because they depend on one that is recreated. */
  readonly dependents = new Set<string>();
  /** Those of `dependents` that are written for no other reason. */
  readonly restored = new Set<string>();
  /** By object: the paths of Coffer's own objects that are deleted before it takes their names. */
  readonly leftovers = new Map<string, readonly string[]>();
  /** Those of the journal that the source still has. */
  readonly present = new Set<string>();
  /** The names of the parts that have actions. */
  readonly busyParts = new Set<string>();
  /** Those of them that have an action for an object that the journal does not know. */
  readonly grownParts = new Set<string>();
  /** By part: how many objects are written that the journal does not know. */
  readonly newObjects = new Map<string, number>();
  /** After the cut-over: the parts in which something follows that had stayed behind. */
  readonly followingParts = new Set<string>();
  /** After the cut-over: the objects that belong to Coffer now, whatever the source has. */
  readonly frozen = new Set<string>();
  /** After the cut-over: the parts in which the source has changes that are not imported. */
  readonly ignoredParts = new Set<string>();
  /** How many of `frozen` differ in Coffer, so that `overwrite` would have restored them. */
  unrestored = 0;
  readonly conflicts: (Conflict & { readonly part: string })[] = [];
}

export interface Planning {
  readonly here: Here;
  readonly journal: Journal;
  readonly reader: Reader;
  /** Changes made in Coffer are discarded. */
  readonly overwrite: boolean;
}

/** In `JournalRecord.rejected`: its removal was rejected. */
export const REMOVAL = 'removal';

/** Somebody may have written another since the mount was enabled. */
const UNSEEN = 'it cannot be read back, and the mount already existed: write it by hand if it is missing';

const isInDoubt = ({ status }: JournalRecord): boolean => status === 'creating' || status === 'replacing';

/** Of these changes, the status names new mounts, connections and credentials. */
const ignored = ({ step }: SourceObject, isNew: boolean): Left => ({
  left: 'changes since the cut-over',
  why: 'only what had stayed behind is imported now',
  remedy: 'make them in Coffer, and revoke new leases in the source',
  ...(isNew && (step.external || ['mount', 'connections'].includes(step.what))
    ? { category: `${step.what} added since the cut-over` }
    : { notice: true }),
});
const ACCEPTED = {
  why: 'rejected, in a component that was then accepted',
  remedy: 'fix the cause, and import again with "coffer operator import -overwrite"',
};

/** Whether the journal lacks the objects of a part: it records the part as a whole, or the operator excluded it. */
export const isUntracked = (part: Part, { here, journal, overwrite }: Planning): boolean =>
  (!overwrite || here.cutOverAt !== undefined) &&
  !journal.parts.has(part.name) &&
  (here.cameAt(part) ?? here.pendingOf(part.name)) !== undefined;

/**
 * Compares the source with the journal. It reads from Coffer only what the journal does not know.
 *
 * @param tell gets how many objects of a part were read so far
 * @throws SourceError for the first entry that cannot be read; ApiError, ConnectionError
 */
export async function compare(
  parts: readonly Part[],
  planning: Planning,
  survey: Survey,
  tell: (part: string, count: number) => void,
): Promise<Plan> {
  const plan = new Plan();
  for (const part of parts) {
    if (part.refusal === undefined) await new PartPlanner(part, planning, plan, survey).compare(tell);
    survey.finishPart(part);
  }
  const hidden = new Set(parts.filter(({ isHidden }) => isHidden).map(({ name }) => name));
  const following = new Set(parts.filter(({ isFollowing }) => isFollowing).map(({ name }) => name));
  for (const [key, record] of planning.journal.records) {
    if (plan.present.has(key) || hidden.has(record.part)) continue;
    const isAccepted = record.rejected === REMOVAL && planning.here.isAccepted(record.part);
    (record.status === 'rejected' || isAccepted ? plan.forgotten : plan.removals).add(key);
  }
  for (const [key, { part }] of planning.here.cutOverAt === undefined ? [] : planning.journal.records) {
    if (following.has(part) || !plan.removals.delete(key)) continue;
    plan.actions.delete(key);
    plan.ignoredParts.add(part);
  }
  return plan;
}

class PartPlanner {
  readonly #part: Part;
  readonly #planning: Planning;
  readonly #plan: Plan;
  readonly #survey: Survey;
  /** Whether an object that has no record is to be imported. */
  readonly #isDue: (step: SourceObject['step']) => boolean;

  constructor(part: Part, planning: Planning, plan: Plan, survey: Survey) {
    this.#part = part;
    this.#planning = planning;
    this.#plan = plan;
    this.#survey = survey;
    const { here } = planning;
    const pending = here.cameAt(part) === undefined ? here.pendingOf(part.name) : new Set<string>();
    this.#isDue = dueAmong(isUntracked(part, planning) ? pending : undefined);
  }

  async compare(tell: (part: string, count: number) => void): Promise<void> {
    const batches = new Batches<SourceObject>((all) => inStepOrder(all, (object) => this.#planObject(object)));
    let count = 0;
    for await (const found of objectsOf(this.#part)) {
      if ('left' in found) this.#survey.noteLeft(this.#part.name, found);
      else {
        await batches.add(found, found.step);
        tell(this.#part.name, ++count);
      }
    }
    await batches.flush();
  }

  async #planObject(object: SourceObject): Promise<void> {
    const { key, step } = object;
    const record = this.#planning.journal.records.get(key);
    if (record) this.#plan.present.add(key);
    let action: Action | undefined;
    if (await this.#mayWrite(object, record))
      action = record ? await this.#ofKnown(object, record) : await this.#ofNew(object);
    else if (await this.#freeze(object, record))
      return this.#survey.noteLeft(this.#part.name, ignored(object, !record));
    const isKept = action === 'keep' || (action === undefined && record?.status === 'kept');
    if (isKept && (await this.#isMissing(object)))
      this.#survey.noteLeft(this.#part.name, { left: labelOf(object), ...ACCEPTED });
    if (action === 'create' || action === 'replace') {
      const rejected = step.unsupported ?? step.refusal?.();
      action = rejected === undefined ? ((await this.#ofClaims(object)) ?? action) : { rejected };
      const { newObjects } = this.#plan;
      if (!record && typeof action === 'string')
        newObjects.set(this.#part.name, (newObjects.get(this.#part.name) ?? 0) + 1);
    }
    if (action !== undefined) {
      this.#plan.actions.set(key, action);
      this.#plan.busyParts.add(this.#part.name);
      if (!record) this.#plan.grownParts.add(this.#part.name);
    }
    await this.#survey.noteStep(this.#part, step, action);
  }

  /** After the cut-over, only what was rejected or had stayed behind may be written, and only once. */
  async #mayWrite(object: SourceObject, record: JournalRecord | undefined): Promise<boolean> {
    const { here, journal, overwrite } = this.#planning;
    if (here.cutOverAt === undefined) return true;
    const { followsWith: id } = object.step;
    const owner =
      id === undefined || this.#part.isAbsent ? undefined : keyOf({ namespace: namespaceOf(this.#part), id });
    const follows = record
      ? journal.resumable.has(object.key) && isInDoubt(record)
      : owner !== undefined && (!journal.records.has(owner) || journal.resumable.has(owner));
    const isWanted = overwrite && record?.status === 'kept' && (await this.#isMissing(object));
    if (follows || isWanted || this.#part.isFollowing) {
      this.#plan.followingParts.add(this.#part.name);
      return true;
    }
    return record?.rejected !== undefined;
  }

  /** @returns whether the source has changed the object */
  async #freeze(object: SourceObject, record: JournalRecord | undefined): Promise<boolean> {
    this.#plan.frozen.add(object.key);
    // Later steps may depend on what `seen` finds.
    if (record?.status === 'kept') await this.#exists(object);
    const isChanged = record
      ? record.digest !== versionOf(object.step, this.#planning.reader.digest) || isInDoubt(record)
      : this.#isDue(object.step);
    if (isChanged) this.#plan.ignoredParts.add(this.#part.name);
    return isChanged;
  }

  /** In a journal without `refused`, a mount that the source has moved since looks like one that stayed behind. */
  #wasReleased({ step }: SourceObject): boolean {
    const { journal, reader } = this.#planning;
    const generation = this.#part.isFollowing && step === this.#part.mount && generationOf(step, reader.digest);
    return (
      Boolean(generation) && [...journal.released].some((key) => journal.records.get(key)?.generation === generation)
    );
  }

  async #isMissing(object: SourceObject): Promise<boolean> {
    return this.#part.mountId !== undefined && !(await this.#exists(object));
  }

  async #ofNew(object: SourceObject): Promise<Action | undefined> {
    if (this.#isDue(object.step)) return this.#ofUnwritten(object, this.#planning.journal.hasFinished);
    // Later steps may depend on what `seen` finds.
    if (this.#planning.here.cameAt(this.#part) === undefined) await this.#exists(object);
    return undefined;
  }

  /** @param isCatchUp whether an object of Coffer's own is a conflict; a first import keeps it */
  async #ofUnwritten(object: SourceObject, isCatchUp: boolean): Promise<Action> {
    const { step } = object;
    const { overwrite } = this.#planning;
    if (this.#wasReleased(object)) return { rejected: 'it was cut over at another path' };
    if (step.seen === 'never' && this.#part.mountId === undefined && !overwrite) return { rejected: UNSEEN };
    if (step.unsupported !== undefined || !(await this.#exists(object))) return 'create';
    if (step.followsWith !== undefined && this.#planning.here.cutOverAt !== undefined) return 'keep';
    if (overwrite) return 'replace';
    if (step.policyName !== undefined) {
      const rejected = await policyConflict(this.#part.client, step);
      if (rejected === undefined) return 'adopt';
      if (!isCatchUp) return { rejected };
    }
    if (isCatchUp) this.#conflict(object, 'created in both Coffer and the source');
    return 'keep';
  }

  async #ofKnown(object: SourceObject, record: JournalRecord): Promise<Action | undefined> {
    const { key, step } = object;
    const { here, reader, overwrite } = this.#planning;
    const version = versionOf(step, reader.digest);
    if (record.rejected === version && here.isAccepted(this.#part.name)) return 'keep';
    if (record.status === 'rejected') return this.#ofUnwritten(object, false);
    const isSame = record.digest === version;
    if (step.replace === undefined) this.#plan.removedWhenReplaced.add(key);
    if (record.status === 'kept') {
      const exists = await this.#exists(object);
      if (isSame && !overwrite) return undefined;
      if (!exists) return 'create';
      if (!overwrite) this.#conflict(object, 'changed in the source, and Coffer has its own version');
      return 'replace';
    }
    if (record.generation !== generationOf(step, reader.digest)) {
      this.#plan.removals.add(key);
      return 'create';
    }
    if (isSame && record.status === 'imported') return undefined;
    if (isSame && record.status === 'creating' && (await this.#exists(object))) return 'adopt';
    return 'replace';
  }

  async #exists({ step }: SourceObject): Promise<boolean> {
    const read = readBackOf(step);
    if (!read || (step !== this.#part.mount && this.#isInNewMount())) return false;
    const data = await this.#planning.reader.read(namespaceOf(this.#part), callOf(read));
    return data !== undefined && ((typeof step.seen === 'object' ? step.seen.isThere?.(data) : undefined) ?? true);
  }

  #isInNewMount(): boolean {
    const { mountId: id } = this.#part;
    return id !== undefined && this.#plan.actions.get(keyOf({ namespace: namespaceOf(this.#part), id })) === 'create';
  }

  /** The action for an object that needs a name which another has. A first import takes none from Coffer's own. */
  async #ofClaims(object: SourceObject): Promise<Action | undefined> {
    const { journal, reader, overwrite } = this.#planning;
    const namespace = namespaceOf(this.#part);
    let action: Action | undefined;
    for (const { what, lookup, holder, isLeftover } of object.step.claims ?? []) {
      const data = (await reader.read(namespace, lookup)) ?? {};
      const found = typeof data.id === 'string' ? uuidOf(data.id) : undefined;
      if (found === undefined || holder + found === object.id) continue;
      action = 'replace';
      if (journal.owns(keyOf({ namespace, id: holder + found }))) continue;
      const { leftovers } = this.#plan;
      // In an untracked part, it may be one of the source's.
      if (overwrite && isLeftover?.(data) && journal.parts.has(this.#part.name))
        leftovers.set(object.key, [...(leftovers.get(object.key) ?? []), holder + found]);
      if (overwrite) continue;
      const reason = `needs ${what}, which Coffer has given to ${holder}${found}`;
      if (!journal.hasFinished) return { rejected: reason };
      this.#conflict(object, reason);
    }
    return action;
  }

  #conflict({ id }: SourceObject, reason: string): void {
    this.#plan.conflicts.push({ part: this.#part.name, object: namespaceOf(this.#part) + id, reason });
  }
}
