import { putMerged } from '@coffer/sdk';
import type { DifferingRecord, KeptObject } from '@coffer/sdk';
import { entries } from './entry.ts';

/**
 * A restore keeps the replaced certificate of a single client. A CA goes back with the role's other settings: with the
 * snapshot's name rules, the present one could accept clients that neither state does.
 */
export async function keepClientCertificate(record: DifferingRecord): Promise<KeptObject | undefined> {
  const { name, replaced, surviving } = record;
  const present = await entries.get(replaced, name);
  const saved = await entries.get(surviving, name);
  if (!present || !saved || present.isAuthority || saved.isAuthority) return undefined;
  const isKept = await putMerged(record, { ...saved, certificate: present.certificate, trusted: present.trusted });
  return isKept ? { type: 'client-certificate', name } : undefined;
}
