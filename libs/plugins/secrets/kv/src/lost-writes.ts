import { lostAccessRecord } from '@coffer/sdk';
import type { LostObject, LostRecord, LostWritesDeclaration } from '@coffer/sdk';
import { parseKeyBytes, versionOf } from './v2/records.ts';

function lostSecret({ name, change }: LostRecord): LostObject {
  if (change === 'deleted') return lostAccessRecord('secret')({ name, change });
  const remedy = 'Write it again, or get it from the saved snapshot with "kv restore".';
  return { type: 'secret', name, change, impact: 'data', remedy };
}

async function lostVersionedSecret(record: LostRecord): Promise<LostObject> {
  const former = await record.former.getParsed(record.key, parseKeyBytes);
  const current = await record.current.getParsed(record.key, parseKeyBytes);
  const object = lostSecret(record);
  if (!former) return object;
  const [lost, deleted, destroyed]: [number[], number[], number[]] = [[], [], []];
  for (const own of former.versions) {
    const other = current && versionOf(current, own.version);
    if (other?.createdMs !== own.createdMs) lost.push(own.version);
    else if (own.destroyed && !other.destroyed) destroyed.push(own.version);
    else if (own.deletedMs > 0 && own.deletedMs < (other.deletedMs || Infinity)) deleted.push(own.version);
  }
  if (current && current.createdMs !== former.createdMs) {
    const remedy = `It was created anew: destroy the versions from before the failover. ${object.remedy}`;
    return { ...object, impact: 'access', details: { lost_versions: lost }, remedy };
  }
  if (deleted.length + destroyed.length === 0) return { ...object, details: { lost_versions: lost } };
  return {
    ...object,
    impact: 'access',
    details: { lost_versions: lost, deleted_versions: deleted, destroyed_versions: destroyed },
    remedy: 'Delete or destroy these versions again. Lost versions are in the saved snapshot.',
  };
}

/** `EngineType.lostWrites` of both versions: the two sides may differ by an upgrade. */
export const lostWrites: LostWritesDeclaration = {
  records: { 'entries/': lostSecret, 'metadata/': lostVersionedSecret, 'versions/': null },
};
