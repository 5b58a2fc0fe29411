import { isRecordOf, isStaged, namespaceIdOfKey, placeOf } from '@coffer/core-records';
import { prefixOf } from '@coffer/core-router';
import type { MountEntry } from '@coffer/core-api';
import { leaseRecords } from '@coffer/core-leases';
import { mountOfRecord, storagePrefixOf } from '@coffer/core-mounts';
import { lostNamespaceRecords, namespacePathIn } from '@coffer/core-namespaces';
import { lostCoreRecords } from '@coffer/core-parts';
import type { Fork } from '@coffer/replication';
import type { LostObject, LostRecord, LostRecordDescribers } from '@coffer/sdk';
import { accessKindOf } from '../failback/attribution.ts';
import type { ComparedStates } from './compared-states.ts';
import { mountOfKey } from './describe-key.ts';
import type { Difference } from './differences.ts';
import { inTurns } from './in-turns.ts';
import type { PresentState } from './present-state.ts';

const withinNamespace = (key: string): string => key.slice(placeOf(namespaceIdOfKey(key)).length);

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
  readonly #core: LostRecordDescribers;

  constructor(replaced: PresentState, states: ComparedStates, fork: Fork) {
    this.#replaced = replaced;
    this.#written = fork.written;
    this.#states = states;
    this.#mounts = new Map(replaced.mounts);
    const core = lostCoreRecords({
      ...states.views(''),
      endMs: fork.endMs,
      isLogComplete: fork.isLogComplete,
      lostKeys: () => inTurns(states.differences.keys()),
      loggedKeys: () => inTurns(fork.written.keys()),
      isFromBeforeFork: (key) => states.differences.get(key)?.isFromBeforeFork ?? true,
      replacedMounts: replaced.mounts,
      isBuiltIn: (entry) => replaced.builtInType(entry) !== undefined,
      leaseDetails: async (accessor) =>
        (await this.#replaced.typeOf(this.#byAccessor.get(accessor)))?.lostWrites?.leaseDetails ?? [],
    });
    this.#core = { ...core, ...lostNamespaceRecords };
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

  /** @throws for a record that cannot be decrypted or parsed */
  async describe(key: string, difference: Difference): Promise<readonly LostObject[]> {
    const place = mountOfKey(key);
    const entry = place && this.#mounts.get(place.uuid);
    const describers = place ? ((await this.#replaced.typeOf(entry))?.lostWrites?.records ?? {}) : this.#core;
    const within = place?.within ?? withinNamespace(key);
    const [prefix, describe] = Object.entries(describers)
      .filter(([each]) => within.startsWith(each))
      .sort(([one], [other]) => other.length - one.length)[0] ?? ['', undefined];
    if (describe === null) return [];
    const isEqual = await this.#states.isEqual(key);
    if (isEqual && !(describe && this.#written.has(key))) return [];
    if (!describe) return [unknownRecord(key, difference)];
    const root = entry ? storagePrefixOf(entry) : '';
    const described = await describe({
      ...this.#states.views(root),
      key: key.slice(root.length),
      wasWritten: (this.#written.get(key)?.writes ?? 0) > 0,
      name: within.slice(prefix.length),
      change: changeOf(difference),
    });
    // Access that both sites have withdrawn may have been used in between.
    return [described ?? []]
      .flat()
      .filter((object) => !isEqual || accessKindOf({ ...object, key }))
      .map((object) => ({ ...object, contents: (object.contents ?? []).map((below) => root + below) }));
  }
}
