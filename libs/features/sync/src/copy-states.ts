/* The record of a copy before and after each request that changes it. */
import type { RemoteSecret, UncertainWrite, WrittenSecret } from '@coffer/sdk';
import { disabledVersion, enabledVersion } from '@coffer/secret-store';
import type { Action } from './ownership.ts';
import { LAG_MS_MAX, ageMsOf, shownVersion } from './read-lag.ts';
import type { Copy, LastChange, Provenance } from './records.ts';

/** Of versions and uncertain writes: all copies of an association share one record. */
const HISTORY_LENGTH_MAX = 10;
/** How long a write is taken to have lasted if a leader change interrupts it. */
const INTERRUPTED_WRITE_MS = 5000;

const latest = (versions: readonly (string | undefined)[]): string[] =>
  [...new Set(versions.flatMap((version) => version || []))].slice(-HISTORY_LENGTH_MAX);

const recordedVersions = ({ earlierVersions = [], possibleVersions = [], recoveredVersion, version }: Copy): string[] =>
  latest([...earlierVersions, ...possibleVersions, recoveredVersion, version]);

/** The latest versions that sync wrote, oldest first. */
export const ownVersions = (copy: Copy): string[] => latest(recordedVersions(copy).map(enabledVersion));

/** `wasEdited` is optional in stored records: drift of any kind then counts. */
export const wasEdited = (copy: Copy): boolean => copy.wasEdited ?? copy.driftMs !== undefined;

const oneMore = (count: number | undefined): number | undefined => (count === undefined ? undefined : count + 1);

/** After a read has shown the version that an uncertain write made. */
export const attributed = (copy: Copy, write: UncertainWrite, version: string): Copy => ({
  ...copy,
  earlierVersions: latest([...(copy.earlierVersions ?? []), version]),
  uncertainWrites: copy.uncertainWrites?.filter((each) => each !== write),
  writeCount: oneMore(copy.writeCount),
});

function provenanceOf(copy: Copy, action: Action, remote: RemoteSecret | undefined): Provenance {
  const { uncertainWrites, writeCount, isAdopted } = copy;
  const kept = { earlierVersions: recordedVersions(copy), uncertainWrites };
  if (action === 'adopt') return { ...kept, isAdopted: true, wasEdited: false };
  if (!remote) return { ...kept, isAdopted: false, wasEdited: false, writeCount: 0 };
  const isFirst = copy.version === undefined && remote.isDeleted;
  const isEdit = !isFirst && remote.version !== '' && !ownVersions(copy).includes(enabledVersion(remote.version));
  return {
    ...kept,
    writeCount,
    isAdopted: isAdopted ?? (isFirst ? false : undefined),
    wasEdited: wasEdited(copy) || isEdit,
  };
}

/** The records for each outcome of one write. */
export class WriteStates {
  /** Whether it recovers a deleted secret, or an earlier attempt has. */
  readonly recovers: boolean;
  /** If the store rejects it. */
  readonly unwritten: Copy;
  readonly #lasting: Copy;
  readonly #change: LastChange;
  readonly #write: Omit<UncertainWrite, 'toMs'>;
  readonly #creatingMs: number | undefined;

  constructor(copy: Copy, action: Action, remote: RemoteSecret | undefined, write: Omit<UncertainWrite, 'toMs'>) {
    const [{ key, name, lagMs }, nowMs, shown] = [copy, write.fromMs, shownVersion(remote)];
    const driftMs = action === 'overwrite' ? nowMs : copy.driftMs;
    this.#lasting = { key, name, lagMs, driftMs, ...provenanceOf(copy, action, remote) };
    this.#write = write;
    this.#creatingMs = remote ? undefined : nowMs;
    this.recovers = remote !== undefined && (remote.isDeleted === true || remote.version === copy.recoveredVersion);
    const replaced = new Set(ageMsOf(copy, nowMs) < LAG_MS_MAX ? copy.replaced : []);
    if (!recordedVersions(copy).includes(shown)) replaced.add(shown);
    if (copy.inFlight === 'delete') replaced.add('');
    const isPlainUpdate = action === 'update' && copy.digest !== undefined;
    this.#change = { replaced: [...replaced].slice(-HISTORY_LENGTH_MAX), isUnconfirmed: !isPlainUpdate || undefined };
    this.unwritten = {
      ...this.#lasting,
      version: copy.version,
      possibleVersions: copy.possibleVersions,
      inFlight: copy.inFlight,
      changedMs: copy.changedMs,
      replaced: copy.replaced,
      createdMs: remote?.createdMs,
      foreignVersion: action === 'adopt' ? (copy.foreignVersion ?? remote?.version) : undefined,
      recoveredVersion: this.recovers ? remote?.version : copy.recoveredVersion,
    };
  }

  /** While it runs, for the next leader. */
  sent(): Copy {
    const { fromMs } = this.#write;
    return { ...this.inDoubt(fromMs + INTERRUPTED_WRITE_MS), changedMs: fromMs, sentMs: fromMs };
  }

  inDoubt(nowMs: number): Copy {
    const uncertainWrites = [...this.#earlierWrites(), { ...this.#write, toMs: nowMs }].slice(-HISTORY_LENGTH_MAX);
    return { ...this.recovering(nowMs), inFlight: 'write', creatingMs: this.#creatingMs, uncertainWrites };
  }

  /** The value is not written, but the deleted one may become readable again. */
  recovering(nowMs: number): Copy {
    const inFlight = this.unwritten.inFlight && 'write';
    return { ...this.unwritten, inFlight, replaced: this.#change.replaced, changedMs: nowMs };
  }

  written({ version, createdMs, incomplete, possibleVersions }: WrittenSecret, digest: string, nowMs: number): Copy {
    return {
      ...this.#lasting,
      ...this.#change,
      ...{ version, createdMs, incomplete, possibleVersions, digest, changedMs: nowMs },
      earlierVersions: recordedVersions(this.unwritten),
      uncertainWrites: this.#earlierWrites(),
      writeCount: oneMore(this.#lasting.writeCount),
    };
  }

  /** What appears after this write has begun is not attributed to them. */
  #earlierWrites(): UncertainWrite[] {
    const { uncertainWrites = [] } = this.#lasting;
    return uncertainWrites.map((write) => ({ ...write, toMs: Math.min(write.toMs, this.#write.fromMs) }));
  }
}

/** Before a copy is deleted, disabled or left. */
export function removing(copy: Copy, remote: RemoteSecret | undefined): Copy {
  const { key, name, driftMs, lagMs, obsoleteMs, replaced, uncertainWrites, writeCount, isAdopted } = copy;
  return {
    ...{ key, name, driftMs, lagMs, obsoleteMs, replaced, uncertainWrites, writeCount, isAdopted },
    wasEdited: wasEdited(copy),
    earlierVersions: recordedVersions(copy),
    version: remote?.version,
    createdMs: remote?.createdMs,
    inFlight: 'delete',
  };
}

/** @param copy from `removing` */
export function left(copy: Copy, state: NonNullable<Copy['left']>): Copy {
  const version = state.isReadable ? copy.version : disabledVersion(copy.version ?? '');
  // The evidence of another's version may be gone after the next write.
  const isEdited = wasEdited(copy) || !copy.isAdopted;
  return { ...copy, wasEdited: isEdited, inFlight: undefined, version, foreignVersion: version, left: state };
}
