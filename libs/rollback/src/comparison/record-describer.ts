import { isRecordOf, isStaged, namespaceIdOfKey } from '@coffer/core-records';
import { prefixOf } from '@coffer/core-router';
import type { Comparison, MountEntry } from '@coffer/core-api';
import { leaseRecords } from '@coffer/core-leases';
import { mountOfRecord, mountRecordKey } from '@coffer/core-mounts';
import { namespacePathIn } from '@coffer/core-namespaces';
import type { Fork } from '@coffer/replication';
import type { LostObject, LostRecord } from '@coffer/sdk';
import { accessKindOf } from '../failback/attribution.ts';
import type { ComparedStates } from './compared-states.ts';
import { declarationOf, withinNamespace } from './declarations.ts';
import type { Declaration } from './declarations.ts';
import { mountOfKey } from './describe-key.ts';
import type { Difference } from './differences.ts';
import { inTurns } from './in-turns.ts';
import type { PresentState } from './present-state.ts';
import { RevocationChecks } from './revocation-checks.ts';
import { readToken } from './stored-tokens.ts';

function changeOf({ isInReplaced, surviving }: Difference): LostRecord['change'] {
  if (!isInReplaced) return 'deleted';
  return surviving ? 'changed' : 'created';
}

/** What is reported of a record that nothing explains. */
export const unknownRecord = (key: string, difference: Difference): LostObject => ({
  type: 'record',
  name: mountOfKey(key)?.within ?? withinNamespace(key),
  change: changeOf(difference),
  impact: 'review',
  remedy: "Find the request in the former primary's audit log or the value in the saved snapshot, and repeat it.",
});

/** Turns storage records into the objects that users know, by asking the engine or part of the core that owns each. */
export class RecordDescriber {
  readonly #replaced: PresentState;
  readonly #written: Fork['written'];
  readonly #states: ComparedStates;
  /** Of both states, by uuid. */
  readonly #mounts: Map<string, MountEntry>;
  /** The current state's entries of the mounts that differ. */
  readonly #differingMounts: MountEntry[] = [];
  readonly #byAccessor = new Map<string, MountEntry>();
  readonly comparison: Comparison;

  constructor(replaced: PresentState, states: ComparedStates, fork: Fork) {
    this.#replaced = replaced;
    this.#written = fork.written;
    this.#states = states;
    this.#mounts = new Map(replaced.mounts);
    const { endMs, isLogComplete } = fork;
    const isFromBeforeFork = (key: string): boolean => states.differences.get(key)?.isFromBeforeFork ?? true;
    const lostKeys = (): AsyncIterable<string> => inTurns(states.differences.keys());
    const loggedKeys = (): AsyncIterable<string> => inTurns(fork.written.keys());
    this.comparison = {
      endMs,
      isFromBeforeFork,
      replacedMounts: replaced.mounts,
      isBuiltIn: (entry) => replaced.builtInType(entry) !== undefined,
      leaseNames: async (accessor) => {
        const type = await replaced.typeOf(this.#byAccessor.get(accessor));
        return type?.secretTypes?.flatMap(({ namedBy = [] }) => namedBy) ?? [];
      },
      readToken,
      checks: new RevocationChecks({
        ...states.views(''),
        endMs,
        isLogComplete,
        isFromBeforeFork,
        lostKeys,
        loggedKeys,
      }),
    };
  }

  /** Reads the mounts that the former primary removed. Call it first. */
  async load(): Promise<void> {
    const { surviving } = this.#states.views('');
    for await (const key of inTurns(this.#states.differences.keys())) {
      const entry = mountOfRecord(key) && (await surviving.getJson<MountEntry>(key));
      if (!entry) continue;
      this.#differingMounts.push(entry);
      if (!this.#mounts.has(entry.uuid)) this.#mounts.set(entry.uuid, entry);
    }
    for (const entry of this.#mounts.values()) this.#byAccessor.set(entry.accessor, entry);
  }

  /** Returns the entries of a mount that both states have. @param id its uuid or its accessor */
  sharedEntries(id: string): Record<'replaced' | 'surviving', MountEntry> | undefined {
    const replaced = this.#replaced.mounts.get(this.#byAccessor.get(id)?.uuid ?? id);
    if (!replaced) return undefined;
    const differs = this.#states.differences.has(mountRecordKey(replaced));
    const surviving = differs ? this.#differingMounts.find(({ uuid }) => uuid === replaced.uuid) : replaced;
    return surviving && { replaced, surviving };
  }

  /** In either state. */
  hasMount(uuid: string): boolean {
    return this.#mounts.has(uuid);
  }

  /** Whether the current state has this mount of the former one in another namespace, or another one at its path. */
  hasPredecessor({ uuid, namespace, table, path }: MountEntry): boolean {
    return this.#differingMounts.some((other) => {
      const isAtPath = other.namespace.path === namespace.path && other.table === table && other.path === path;
      return other.uuid === uuid || isAtPath;
    });
  }

  /** Whether an object is a credential of a staged import's mount, which the import's source still manages. */
  async belongsToImportSource({ type, impact }: LostObject, key: string): Promise<boolean> {
    if (type !== 'lease') {
      const entry = this.#mounts.get(mountOfKey(key)?.uuid ?? '');
      return impact === 'external' && isStaged(entry);
    }
    const { replaced, surviving } = this.#states.views('');
    const { parseLease } = leaseRecords;
    const lease = (await replaced.getParsed(key, parseLease)) ?? (await surviving.getParsed(key, parseLease));
    return lease?.secret !== undefined && isStaged(this.#byAccessor.get(lease.mountAccessor));
  }

  /** The paths of the namespace and of the mount that a storage key belongs to. */
  async locate(key: string): Promise<{ readonly namespace: string; readonly mount: string }> {
    const uuid = mountOfKey(key)?.uuid;
    if (uuid !== undefined) {
      const entry = this.#mounts.get(uuid);
      return { namespace: entry?.namespace.path ?? '', mount: entry ? prefixOf(entry) : `(disabled mount ${uuid})` };
    }
    const namespace = await namespacePathIn(this.#states.views(''), namespaceIdOfKey(key));
    if (isRecordOf(key, 'sys/token/')) return { namespace, mount: 'auth/token/' };
    return { namespace, mount: isRecordOf(key, 'sys/identity/') ? 'identity/' : 'sys/' };
  }

  /** Also for a record of a mount that only one side has. */
  async declarationOf(key: string): Promise<Declaration | undefined> {
    return declarationOf(key, await this.#replaced.typeOf(this.#mounts.get(mountOfKey(key)?.uuid ?? '')));
  }

  /** @throws for a record that cannot be decrypted or parsed */
  async describe(key: string, difference: Difference): Promise<readonly LostObject[]> {
    const { kind, root = '', name = '' } = (await this.declarationOf(key)) ?? {};
    const describe = kind?.describe;
    if (describe === null) return [];
    const isEqual = await this.#states.isEqual(key);
    if (isEqual && !(describe && this.#written.has(key))) return [];
    if (!describe) return [unknownRecord(key, difference)];
    const record: LostRecord = {
      ...this.#states.views(root),
      key: key.slice(root.length),
      wasWritten: (this.#written.get(key)?.writes ?? 0) > 0,
      name,
      // A restore may have added the record to the surviving state.
      change: changeOf({ ...difference, surviving: difference.surviving ?? (await this.#states.surviving(key)) }),
    };
    const described = await describe(record, this.comparison);
    // Access that both sites have withdrawn may have been used in between.
    return [described ?? []]
      .flat()
      .filter((object) => !isEqual || accessKindOf({ ...object, key }))
      .map((object) => ({ ...object, contents: (object.contents ?? []).map((below) => root + below) }));
  }
}
