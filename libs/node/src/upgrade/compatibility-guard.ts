/*
 * Up to 0.6.0, `compatibility = "0.3"` gave policies and roles another meaning, and it could be in effect without any
 * configuration. Serving such data could widen access, so an operator must accept that with `compatibility = "none"`.
 */
import { encodeJson } from '@coffer/core-records';
import { badRequest } from '@coffer/sdk';
import type { NodeParts } from '../node-parts.ts';

export const COMPATIBILITY_RECORD = 'core/cluster/compatibility';

export interface CompatibilityRecord {
  /** With `legacy`, the rules of 0.3 applied unless there was a setting. */
  readonly previousRelease: 'legacy' | 'current' | 'unknown';
  /** The setting of the last active node. */
  readonly setting?: { readonly value: string; readonly clusterId?: string };
}

/** The newest format that may have been served by the rules of 0.3 without a record of it. */
const UNRECORDED_FORMAT_MAX = 3;

const REMEDY =
  'Those rules are gone, so stored policies and roles could grant more than before. Run "coffer operator upgrade ' +
  'check" of 0.6.0 against a 0.6.0 server with this data, apply its remedies, and set compatibility = "none" on all ' +
  'nodes. With that setting, this release also opens the data directly';

/** Whether the rules of 0.3 were in effect for some data, or may have been. */
export function hasOldRules(format: number, record: CompatibilityRecord | undefined): boolean {
  if (!record) return format <= UNRECORDED_FORMAT_MAX;
  return record.setting ? record.setting.value === '0.3' : record.previousRelease === 'legacy';
}

/** @throws RequestError `bad-request` for `compatibility = "0.3"` */
export function refuseOldSetting(setting: NodeParts['compatibility']): void {
  if (setting === '0.3') throw badRequest(`compatibility = "0.3" asks for the rules of Coffer 0.3. ${REMEDY}`);
}

/** @param subject `the data` or `the snapshot` @throws RequestError `bad-request` */
export function refuseOldRules(
  subject: string,
  setting: NodeParts['compatibility'],
  format: number,
  record: CompatibilityRecord | undefined,
): void {
  refuseOldSetting(setting);
  if (setting === 'none' || !hasOldRules(format, record)) return;
  throw badRequest(`${subject} may depend on the rules of Coffer 0.3. ${REMEDY}`);
}

/** Returns the record with the operator's consent, so that secondaries and later snapshots need no setting. */
export const encodeConsent = (record: CompatibilityRecord, clusterId: string): Uint8Array =>
  encodeJson({ ...record, setting: { value: 'none', clusterId } } satisfies CompatibilityRecord);
