import { createHash } from 'node:crypto';
import type { Step } from '../translate/found.ts';

/** Rejected steps of one part that the journal takes. With more, the next run tries the whole part again. */
export const PENDING_MAX = 20_000;

const DIGEST_CHARACTERS = 16;

const called = (path: Step['path'] = ''): string => (typeof path === 'function' ? path() : path);

/** Identifies a step from one run to the next: by its path, and by the request that reads its object. */
export function digestOf({ path, seen }: Step): string {
  const read = typeof seen === 'object' ? [called(seen.path), seen.body] : [];
  return createHash('sha256')
    .update(JSON.stringify([called(path), ...read]))
    .digest('base64url')
    .slice(0, DIGEST_CHARACTERS);
}

/** After a run with rejections only those are retried: what was imported and then deleted must not come back. */
export const dueAmong =
  (pending: ReadonlySet<string> | undefined) =>
  (step: Step): boolean =>
    pending?.has(digestOf(step)) ?? true;
