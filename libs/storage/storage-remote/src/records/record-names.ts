import type { Epoch } from '@coffer/storage';
import type { Staged } from './head.codec.ts';

/** Sorted as the numbers are. */
const padded = (number: number): string => number.toString(16).padStart(14, '0');

/** Batches whose entries of the feed lie in one folder: it is removed as a whole. */
const FED_TOGETHER = 4096;

export const HEAD = 'head';
export const LOCK = 'lock';
export const DATA = 'data/';
export const FEED = 'feed/';
export const STAGED = 'staged/';

/** The entry of the group whose first batch has this index. */
export const feedEntry = (first: number): string =>
  `${FEED}${padded(Math.floor(first / FED_TOGETHER))}/${padded(first)}`;

/** Whether all entries of a folder of the feed are of batches up to an index: its last group may go on beyond it. */
export const isFedBefore = (folder: string, upTo: number): boolean =>
  (Number.parseInt(folder, 16) + 2) * FED_TOGETHER <= upTo;

export const stagedFolder = ({ id, epoch }: Pick<Staged, 'id' | 'epoch'>): string => `${STAGED}${padded(epoch)}/${id}/`;
export const stagedPart = (staged: Pick<Staged, 'id' | 'epoch'>, at: number): string =>
  stagedFolder(staged) + padded(at);

/** Whether a folder below `STAGED` is of a former epoch. */
export const isStagedBefore = (folder: string, epoch: Epoch): boolean => !(Number.parseInt(folder, 16) >= epoch);
