import { collection } from '@coffer/sdk';
import type { StorageView } from '@coffer/sdk';

/**
 * What has leaked of a secret. Writes do not look at marks: a mark counts while the secret holds one of its values,
 * and is kept afterwards, since a rollback may bring one back. Times in milliseconds since 1970.
 */
export interface ExposureMark {
  /** 0 if no leaked token read the secret: it holds a copy of a leaked value. */
  readonly readMs: number;
  readonly markedMs: number;
  /** The version that was marked, or 0. A stored record may have only this, `createdMs` and `digest`. */
  readonly version: number;
  /** Of that version; 0 where the engine keeps no versions. */
  readonly createdMs: number;
  /** There, the SHA-256 of the data stands for the version. Never shown. */
  readonly digest?: string;
  /** Keyed hashes of the leaked values. Never shown. */
  readonly values?: readonly string[];
  /** Whether one of its long credentials is no generated key. Left out where that is unknown. */
  readonly hasPasswords?: boolean;
  /** Those that an operator dismissed. They do not make the secret a copy again. */
  readonly accepted?: readonly string[];
  /** The times of the accesses that it accounts for, and of those that an operator dismissed. */
  readonly accesses?: readonly number[];
  readonly dismissed?: readonly number[];
}

/** By the secret's name. In the mount's own storage, so that they move and go with it. */
export const exposureMarks = collection<ExposureMark>('exposed/');

/** Whether a mark has a password, as far as that is known. */
export const mayHavePasswords = (mark: ExposureMark | undefined): boolean =>
  mark !== undefined && mark.hasPasswords !== false;

/** Marks the destination of a copy or move like its source. */
export async function carryMark(mark: ExposureMark, view: StorageView, name: string): Promise<void> {
  const former = await exposureMarks.get(view, name);
  const values = mark.values && [...new Set([...mark.values, ...(former?.values ?? [])])];
  const hasPasswords = mayHavePasswords(mark) || mayHavePasswords(former);
  exposureMarks.put(view, name, { ...mark, ...(values && { values }), hasPasswords });
}
