import { decodeUtf8Lossy, equalInConstantTime } from '@coffer/kernel';
import type { Log } from '@coffer/kernel';
import { storedFormat } from '@coffer/node';
import { StorageError } from '@coffer/storage';
import type { Reader, WriteOp } from '@coffer/storage';
import type { BeforeLeading } from '@coffer/storage-remote';
import { parseProgramVersion, refuseDowngrade } from './version-guard.ts';
import type { ProgramVersion } from './version-guard.ts';

/** In a database, what `version.json` is in a folder: the newest data format that has reached it. In the clear. */
export const NEWEST_PROGRAM_KEY = 'core/newest-program';

export interface ProgramGuardMeans {
  /** What nobody without the cluster's keys can say of a text; undefined while this node is sealed. */
  readonly proofOf: (text: string) => string | undefined;
  readonly log: Log;
}

export interface ProgramGuard extends BeforeLeading {
  /** What must be written before data of a format; nothing if the database is marked for it. */
  readonly markOps: (store: Reader, format: number) => Promise<readonly WriteOp[]>;
}

/**
 * What keeps a program that is too old from a database. It is asked when the storage is opened and before a node leads.
 *
 * An unsealed node believes only a newer program that had the cluster's keys: whoever may write to the database could
 * keep all nodes from leading otherwise.
 */
export function programGuard(program: ProgramVersion, { proofOf, log }: ProgramGuardMeans): ProgramGuard {
  const proofOfProgram = ({ version, format }: ProgramVersion): string | undefined =>
    proofOf(`newest program ${version} ${String(format)}`);
  const newest = async (store: Reader): Promise<ProgramVersion | undefined> => {
    const bytes = await store.get(NEWEST_PROGRAM_KEY);
    if (!bytes) return undefined;
    const text = decodeUtf8Lossy(bytes);
    try {
      const found = parseProgramVersion(text, `the entry ${NEWEST_PROGRAM_KEY}`);
      const proof = proofOfProgram(found);
      if (found.format <= program.format || proof === undefined || isProvedBy(text, proof)) return found;
    } catch (error) {
      if (!(error instanceof StorageError) || proofOfProgram(program) === undefined) throw error;
    }
    log.error('ignoring a version record in the database that no node of this cluster signed', {
      key: NEWEST_PROGRAM_KEY,
    });
    return undefined;
  };
  const markOps: ProgramGuard['markOps'] = async (store, format) => {
    const found = await newest(store);
    if (found && found.format >= format) return [];
    const mark = { version: program.version, format };
    const value = new TextEncoder().encode(JSON.stringify({ ...mark, proof: proofOfProgram(mark) }));
    return [{ kind: 'put', key: NEWEST_PROGRAM_KEY, value }];
  };
  return {
    admit: async (store) => {
      refuseDowngrade(await newest(store), program, 'in this database was last written', 'backup');
    },
    // The mark may have been deleted or forged.
    firstWrite: async (store) => markOps(store, await storedFormat(store)),
    markOps,
  };
}

function isProvedBy(text: string, expected: string): boolean {
  const { proof } = JSON.parse(text) as { readonly proof?: unknown };
  return typeof proof === 'string' && equalInConstantTime(proof, expected);
}
