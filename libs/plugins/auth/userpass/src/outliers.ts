import { collection, inCidrs } from '@coffer/sdk';
import type { ReadableView, StorageView } from '@coffer/sdk';
import { COST, costOf } from './password.ts';
import type { User } from './user.ts';

/*
 * Some users would stand out at a login: the hash of one takes longer, another may not come from everywhere. Strangers
 * would learn that there are such users. What sets them apart is noted for the mount, and every login is made like
 * theirs.
 */

/** `cost/<cost>/<user>` for hashes that cost more than our own, `from/<block>/<user>` for each bound block. */
const notes = collection<true>('outlier/');
const COSTS = 'cost/';
const BLOCKS = 'from/';
/** With more of them some are taken to be elsewhere without a look. */
const BLOCKS_SEEN_MAX = 100;

function notesOf(name: string, user: User | undefined): ReadonlySet<string> {
  if (!user) return new Set();
  const cost = costOf(user.passwordHash) ?? COST;
  const blocks = user.parameters.boundCidrs.map((block) => `${BLOCKS}${encodeURIComponent(block)}/${name}`);
  return new Set(cost > COST ? [...blocks, `${COSTS}${String(cost)}/${name}`] : blocks);
}

/** Notes what sets a user apart, and forgets what did. Undefined: there is none, or was none. */
export function noteOutlier(view: StorageView, name: string, after: User | undefined, before: User | undefined): void {
  const [was, is] = [notesOf(name, before), notesOf(name, after)];
  for (const note of was) if (!is.has(note)) notes.delete(view, note);
  for (const note of is) if (!was.has(note)) notes.put(view, note, true);
}

/** What the dearest hash of the mount costs. */
export async function dearestCost(view: ReadableView): Promise<number> {
  const folders = await notes.list(view, COSTS);
  return Math.max(COST, ...folders.map((folder) => Number.parseInt(folder, 10)));
}

/** Whether there may be a user of the mount who is bound to other addresses. */
export async function isElsewhere(view: ReadableView, address: string): Promise<boolean> {
  const folders = await notes.list(view, BLOCKS, { limit: BLOCKS_SEEN_MAX });
  const isOutside = (folder: string): boolean => !inCidrs(address, [decodeURIComponent(folder.slice(0, -1))]);
  return folders.length === BLOCKS_SEEN_MAX || folders.some(isOutside);
}
