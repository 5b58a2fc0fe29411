import type { Source } from '../source/source.ts';
import type { Here } from './here.ts';
import { ImportError } from './import-error.ts';
import type { Journal } from './journal.ts';
import type { Part } from './part.ts';
import type { Plan } from './plan.ts';

/* Each throws ImportError where an import must not begin. */

export function refuseOtherSource({ otherSources: [other] }: Here): void {
  if (other === undefined) return;
  throw new ImportError(
    'other-source',
    `this source is another cluster than the one whose migration is unfinished (${other}). Import a snapshot of ` +
      'that cluster, complete its migration with "operator import cut-over", or use an empty Coffer cluster',
  );
}

/** @param pages of the journal when this run began */
export function refuseSuperseded({ journal }: Here, pages: number): void {
  if (journal.pages === pages) return;
  throw new ImportError(
    'superseded',
    'another import of this source has run, or the cluster was cut over, since this one began. See "operator import status"',
  );
}

export function refuseOlderSource(journal: Journal, index: number | undefined): void {
  if (index === undefined || journal.index === undefined || index >= journal.index) return;
  throw new ImportError(
    'older-source',
    `this snapshot (Raft index ${String(index)}) is older than the one imported last, or tried (${String(journal.index)}), and ` +
      'would bring back what was revoked since. Take a new snapshot, or go back with "coffer operator import -overwrite"',
  );
}

/** Whether the plan does more than retry what was rejected, along with what depends on that. */
function hasChanges(journal: Journal, { actions, removals, restored }: Plan): boolean {
  const isNew = ([key, action]: readonly [string, unknown]): boolean =>
    (action === 'create' || action === 'replace') &&
    journal.records.get(key)?.rejected === undefined &&
    !restored.has(key);
  return removals.size > 0 || actions.entries().some(isNew);
}

/** A running server is always the newest state. Files can be ordered only by their Raft index. */
export function refuseUnknownOrder({ journal, cutOverAt }: Here, { running, index }: Source, plan: Plan): void {
  const isKnown = running !== undefined || (index !== undefined && journal.index !== undefined);
  const differs = cutOverAt === undefined ? hasChanges(journal, plan) : plan.ignoredParts.size + plan.removals.size > 0;
  if (isKnown || !journal.hasFinished || !differs) return;
  throw new ImportError(
    'older-source',
    'cannot tell whether this source is newer than the one imported last, since one of them has no Raft index. An ' +
      'older one would bring back what was revoked since. Import from the running server, or run ' +
      '"coffer operator import -overwrite"',
  );
}

/** A source that has changed since the cut-over is accepted only for the sake of what had stayed behind. */
export function refuseAfterCutOver(
  { cutOverAt, journal }: Here,
  plan: Plan,
  parts: readonly Part[],
  index?: number,
): void {
  if (cutOverAt === undefined) return;
  const changed = parts.find(({ name, access }) => access === 'restricts' && plan.ignoredParts.has(name));
  if (changed && parts.some(({ name, access }) => access === 'grants' && plan.busyParts.has(name)))
    throw new ImportError(
      'cut-over',
      `the source has changed ${changed.name} since the cut-over, and logins could get more access without these ` +
        'changes. Import the last snapshot from before the cut-over',
    );
  const isRepeated = journal.hasFollowed && index !== undefined && index === journal.index;
  if (plan.followingParts.size > 0 || (plan.unrestored === 0 && (plan.ignoredParts.size === 0 || isRepeated))) return;
  throw new ImportError(
    'cut-over',
    `this cluster took over from the source at ${cutOverAt}, so later changes of the source are not imported. ` +
      'Make them in Coffer',
  );
}

/** @param parts see `Survey.liveParts` */
export function refuseLiveMounts(parts: ReadonlySet<string>): void {
  if (parts.size === 0) return;
  throw new ImportError(
    'not-staged',
    `these mounts are not staged: ${[...parts].join(', ')}. Coffer would revoke and rotate the imported credentials ` +
      'while the source still manages them. Stop the source from serving them, and run ' +
      '"coffer operator import -cut-over"',
  );
}

export function refuseConflicts({ conflicts }: Plan): void {
  if (conflicts.length === 0) return;
  throw new ImportError(
    'conflicts',
    `the import would overwrite changes made in Coffer (${String(conflicts.length)}). Copy to the source what you ` +
      'want to keep and take a new snapshot, then run "coffer operator import -overwrite" to discard the rest',
    conflicts.map(({ object, reason }) => ({ object, reason })),
  );
}
