/* A restore that would lose what it must keep changes nothing. The exact rollback is never rejected here. */
import { BarrierError } from '@coffer/barrier';
import { AssertionFailure } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import { StorageError } from '@coffer/storage';
import type { Found } from './deleted-entities.ts';

const NAMED_MAX = 5;
const EXACT =
  '-repeat-revocations=false (API: ?repeat_revocations=false), which keeps no rotated credential and repeats no ' +
  'revocation';

/** Whether an error says nothing about the data, such as a lost leadership. Another attempt may then succeed. */
function isUnrelatedToData(error: unknown): boolean {
  if (error instanceof StorageError) return error.code !== 'corrupt' && error.code !== 'disk';
  if (error instanceof BarrierError) return error.code === 'sealed';
  return error instanceof RequestError || error instanceof AssertionFailure;
}

/** The message of any other error could quote plaintext. */
const causeOf = (error: unknown): string =>
  error instanceof StorageError || error instanceof BarrierError ? error.message : (error as Error).name;

/**
 * Returns the error for a restore whose comparison has failed.
 *
 * @param key the storage key of the record that was being compared, if any
 */
export function comparisonFailure(error: unknown, key?: string): unknown {
  if (isUnrelatedToData(error)) return error;
  const subject = key === undefined ? 'the present data' : `the record ${JSON.stringify(key)}`;
  const message =
    `nothing was restored, because ${subject} could not be compared with the snapshot (${causeOf(error)}). A rotated ` +
    'credential could be lost, or a revoked one be valid again. Delete or rewrite what is damaged and restore again, ' +
    `or use ${EXACT}`;
  return new RequestError('bad-request', message, { cause: error });
}

/** @throws RequestError `bad-request` if there is any object whose secret would be gone for good */
export function rejectLostSecrets(lost: readonly Found[]): void {
  if (lost.length === 0) return;
  const objects = lost.slice(0, NAMED_MAX).map(({ object: { type, name }, place }) => ({ type, name, ...place }));
  const names = objects.map(({ type, name, namespace, mount }) => `${type} ${name} in ${namespace}${mount}`);
  if (lost.length > NAMED_MAX) names.push(`and ${String(lost.length - NAMED_MAX)} more`);
  const message =
    'nothing was restored, because the snapshot lacks keys or passwords that only Coffer has, and that cannot be ' +
    `kept: ${names.join(', ')}. Save a snapshot of the present data. Give each such connection a password that ` +
    'you know, in its system and in Coffer. Delete the other objects, and restore again. Do not disable a mount ' +
    `that the snapshot has, which would lose its rotated credentials and its revocations. Or use ${EXACT}`;
  throw new RequestError('bad-request', message, { detail: { type: 'restore-loses-secrets', objects } });
}
