import type { MountEntry } from '@coffer/core-api';
import { lostIdentityRecords } from '@coffer/core-identity';
import { lostManagedKeyRecords } from '@coffer/core-managed-keys';
import { storagePrefixOf } from '@coffer/core-mounts';
import { lostPolicyRecords } from '@coffer/core-policies';
import { TOKEN_SOURCES, isRecordOf } from '@coffer/core-records';
import { prefixOf } from '@coffer/core-router';
import { EXPIRY_INDEXED_RECORD } from '@coffer/core-secrets';
import { lostRotationRecords } from '@coffer/feature-kv-rotation';
import { lostSyncRecords } from '@coffer/feature-sync';
import { lostVersions } from '@coffer/sdk';
import type { LostObject, LostRecord, LostRecordDescribers } from '@coffer/sdk';
import type { Comparison } from './comparison.ts';
import { lostSource } from './ended-tokens.ts';
import { lostTokensAndLeases } from './tokens-and-leases.ts';

/** Indexes, counters, and parts of objects that another record stands for. */
const DERIVED = [
  ...['parent', 'elsewhere', 'revoking', 'created', 'summary', 'due', 'cleanup', 'by-source'].map(
    (index) => `sys/token/${index}/`,
  ),
  'sys/token/expiry-watermarks',
  'sys/token/temporary/',
  ...['due', 'away', 'token', 'failing', 'irrevocable', 'batch-owner', 'awaited', 'unconfirmed'].map(
    (index) => `sys/expire/${index}/`,
  ),
  'sys/expire/holder/',
  'sys/expire/holder-index/',
  'sys/wrapping/response/',
  'sys/wrapping/owner/',
  'sys/control-group/',
  'sys/activity/clients/',
  'sys/activity/forgotten-in',
  'sys/activity/last-use/',
  'sys/usage/',
  'sys/lease-counts/',
  'sys/policy-history/',
  'sys/mfa/waiting-end/',
  'core/audit-coverage',
  'core/events/live/',
  'core/events/listeners',
  'core/incidents/guesses/',
  'core/mounts-at-work/',
  'core/moves/',
  'core/receipts/',
  EXPIRY_INDEXED_RECORD,
];

/** Whether a comparison of two states leaves the record out. */
export const isDerivedRecord = (key: string): boolean => DERIVED.some((prefix) => isRecordOf(key, prefix));

async function lostMount(
  record: LostRecord,
  { replacedMounts, isBuiltIn }: Comparison,
): Promise<LostObject | undefined> {
  const [replaced, surviving] = await lostVersions<MountEntry>(record);
  const entry = surviving ?? replaced;
  if (!entry || (isBuiltIn(entry) && record.change !== 'changed')) return undefined;
  const object = { type: 'mount', name: prefixOf(entry), details: { type: entry.type } };
  if (!surviving) return { ...object, change: 'created', impact: 'review', remedy: 'Enable it again if it is needed.' };
  // It may have moved to another namespace.
  const kept = replacedMounts.get(entry.uuid);
  if (kept && !kept.isGoing) {
    const details = { ...object.details, former_path: kept.namespace.path + prefixOf(kept) };
    const remedy = 'It was tuned or moved, or was about to be disabled. Make the change again.';
    return { ...object, details, change: 'changed', impact: 'review', remedy };
  }
  return {
    ...object,
    change: 'disabled',
    impact: 'access',
    remedy: 'Disable it again, which deletes all that it holds.',
    contents: [storagePrefixOf(entry)],
    repeat: entry.table === 'auth' ? { method: 'DELETE', path: prefixOf(entry).slice(0, -1) } : undefined,
  };
}

/** Tasks follow from the records that they are about. An intent may be the only trace of a change elsewhere. */
async function lostDuty(record: LostRecord, { replacedMounts }: Comparison): Promise<LostObject | undefined> {
  const [uuid = '', kind] = record.name.split('/');
  if (kind !== 'intent' || record.change !== 'created') return undefined;
  const entry = replacedMounts.get(uuid);
  const [intent] = await lostVersions<{ readonly kind: string }>(record);
  return {
    type: 'unfinished-operation',
    name: entry ? entry.namespace.path + prefixOf(entry) : uuid,
    change: 'created',
    impact: 'external',
    details: { kind: intent?.kind },
    remedy: 'This mount was changing another system. Check it for an account without a lease, or a changed password.',
  };
}

/** Describes the records of the core's parts in a report of lost writes, by their prefix within a namespace. */
export const lostCoreRecords = (comparison: Comparison): LostRecordDescribers => ({
  ...Object.fromEntries(DERIVED.map((prefix) => [prefix, null])),
  ...lostTokensAndLeases(comparison),
  ...lostIdentityRecords,
  ...lostPolicyRecords,
  ...lostManagedKeyRecords,
  ...lostSyncRecords,
  ...lostRotationRecords(
    (accessor) => [...comparison.replacedMounts.values()].find((entry) => entry.accessor === accessor)?.path,
  ),
  [TOKEN_SOURCES]: (record) => lostSource(record, comparison),
  'core/mounts/': (record) => lostMount(record, comparison),
  'core/duties/': (record) => lostDuty(record, comparison),
});
