import type { Log } from '@coffer/kernel';
import { KEY_BYTES_MAX, StorageError } from '@coffer/storage';
import type { Epoch, KeyRange, ListOptions } from '@coffer/storage';
import { SharedRun } from '../node/shared-run.ts';
import { Refused } from '../refused.ts';
import { Unreachable } from '../remote-store.ts';
import type { Dated, Feed, Group, GroupLimits, Head, RemoteStore } from '../remote-store.ts';
import { FORMAT, encodeHead, readHead } from './head-object.codec.ts';
import type { Parted, ReadHead, SecretObject, StoredHead } from './head-object.codec.ts';
import type { KubernetesClient } from './kubernetes-client.ts';
import { Mirror } from './mirror.ts';
import { STORAGE } from './object-names.ts';
import type { ObjectNames } from './object-names.ts';
import { labelsOf, readParts, writeParts } from './parts.ts';
import { Snapshots } from './snapshots.ts';
import { decodeGroup, encodeGroup, readChanges } from './stored-group.codec.ts';
import type { StoredGroup } from './stored-group.codec.ts';

/** A larger group has objects of its own. */
const INLINE_BYTES_MAX = 900_000;
const READ_AT_ONCE = 16;
/** Each time others had changed an object meanwhile. */
const ATTEMPTS_MAX = 20;

/**
 * A store in Secrets of a Kubernetes cluster; see docs/internals/design/shared-database.md for what they hold.
 * Kubernetes changes one object at a time. So one object, the head, holds the newest group whole: a group takes effect
 * when it replaces the one before it there, which has got an object of its own by then. Each node has all values in
 * memory, and follows the head.
 */
export class KubernetesStore implements RemoteStore {
  readonly kind = 'kubernetes';
  readonly limits: GroupLimits = {
    keysMax: 10_000,
    keyBytesMax: KEY_BYTES_MAX,
    bytesMax: 32 * 1024 * 1024,
    valueBytesMax: 16 * 1024 * 1024,
    fedBytesMax: 32 * 1024 * 1024,
    keysAtOnce: 2000,
    bytesAtOnce: INLINE_BYTES_MAX / 2,
    advice: 'split the write into smaller requests',
  };
  readonly #client: KubernetesClient;
  readonly #names: ObjectNames;
  readonly #log: Log;
  readonly #snapshots: Snapshots;
  readonly #syncs = new SharedRun(() => this.#sync());
  /** As this node saw or wrote it last; undefined: there is none. */
  #head: ReadHead | undefined;
  /** Another node has replaced it. */
  #isStale = false;
  /** What the head says, in memory. */
  #mirror = new Mirror();
  #writes = 0;
  /** Version of the newest head whose group has an object of its own. Numbers of groups go back with a backup. */
  #kept = '';

  constructor(client: KubernetesClient, names: ObjectNames, log: Log) {
    this.#client = client;
    this.#names = names;
    this.#log = log;
    this.#snapshots = new Snapshots(client, names, log);
  }

  async open(): Promise<void> {
    const { head, base } = this.#names;
    const found = await this.#client.read<SecretObject>('secrets', head);
    if (!found) {
      if ((await this.#client.list('secrets', `${STORAGE}=${base}`)).length > 0)
        throw new StorageError('corrupt', `the Secret ${head} is missing, but other storage Secrets exist: restore it`);
      const first = { epoch: 0, index: 0, sequence: 0, parted: undefined, snapshot: undefined };
      await this.#client.create('secrets', this.#headObject(first, Buffer.alloc(0), undefined));
    } else {
      const { format, isSound } = readHead(found);
      if (format !== FORMAT || !isSound)
        throw new StorageError(
          'corrupt',
          `the Secret ${head} has format ${JSON.stringify(format)}, or is corrupt: expected ${String(FORMAT)}`,
        );
    }
    await this.#syncs.pass();
  }

  #headObject(head: StoredHead, group: Buffer, resourceVersion: string | undefined): SecretObject {
    return {
      metadata: {
        name: this.#names.head,
        labels: { [STORAGE]: this.#names.base },
        ...(resourceVersion === undefined ? {} : { resourceVersion }),
      },
      data: { head: encodeHead(head).toString('base64'), group: group.toString('base64') },
    };
  }

  // ---- following

  /** Reads the head, and brings the values in memory to where it is. */
  async #sync(): Promise<void> {
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      const writes = this.#writes;
      const version = await this.#client.version('secrets', this.#names.head);
      if (version !== undefined && version === this.#head?.resourceVersion) {
        this.#isStale = false;
        return;
      }
      const found = await this.#client.read<SecretObject>('secrets', this.#names.head);
      const head = found && readHead(found);
      const mirror = head?.isSound ? await this.#follow(head) : this.#mirror;
      // What this node has written since is newer than what it asked for.
      if (writes !== this.#writes) return;
      if (mirror) {
        this.#mirror = mirror;
        this.#head = head;
        this.#isStale = false;
        return;
      }
    }
    throw new Refused('data', `storage objects listed in the Secret ${this.#names.head} are missing`);
  }

  /** @returns all values as the head says; undefined: what is missing was replaced by a newer snapshot */
  async #follow(head: ReadHead): Promise<Mirror | undefined> {
    if (this.#isAhead(head) && (await this.#advance(this.#mirror, head))) return this.#mirror;
    const { snapshot } = head;
    const bytes = snapshot && (await readParts(this.#client, this.#names, snapshot));
    const changes = bytes && readChanges(bytes);
    if (snapshot && !changes) return undefined;
    const mirror = new Mirror(snapshot?.sequence, snapshot?.index, changes);
    return (await this.#advance(mirror, head)) ? mirror : undefined;
  }

  /** Whether the head may have come after what is known: not where a backup was restored. */
  #isAhead({ sequence, parted, group }: ReadHead): boolean {
    const { last, sequence: known } = this.#mirror;
    if (sequence !== known) return sequence > known;
    if (parted) return parted.id === this.#head?.parted?.id;
    return last === '' || group.length === 0 || decodeGroup(group)?.fed.id === last;
  }

  /** Adds the groups up to the head. @returns whether all are there, and follow those that are known */
  async #advance(mirror: Mirror, head: ReadHead): Promise<boolean> {
    while (mirror.sequence < head.sequence) {
      const first = mirror.sequence + 1;
      const count = Math.min(READ_AT_ONCE, head.sequence - mirror.sequence);
      const groups = await Promise.all(Array.from({ length: count }, (_, way) => this.#groupAt(first + way, head)));
      for (const [way, group] of groups.entries()) {
        if (!group) return false;
        if (mirror.sequence >= first + way) continue; // another reader was faster
        if (mirror.last !== '' && group.before !== '' && group.before !== mirror.last) return false;
        mirror.apply(group);
      }
    }
    return true;
  }

  async #groupAt(sequence: number, head: ReadHead): Promise<StoredGroup | undefined> {
    const object =
      sequence === head.sequence ? head : await this.#client.read<SecretObject>('secrets', this.#names.log(sequence));
    if (!object) return undefined;
    const { parted, group } = 'resourceVersion' in object ? object : readHead(object);
    const bytes = parted ? await readParts(this.#client, this.#names, parted) : group;
    if (!bytes) return undefined;
    const stored = decodeGroup(bytes);
    if (!stored) this.#log.error('a storage Secret has invalid contents', { sequence });
    return stored;
  }

  async #dated<T>(ask: (mirror: Mirror) => T): Promise<Dated<T>> {
    await this.#syncs.pass();
    return { value: ask(this.#mirror), index: this.#head?.index ?? 0 };
  }

  async head(): Promise<Head> {
    await this.#syncs.pass();
    return { epoch: this.#head?.epoch ?? 0, index: this.#head?.index ?? 0 };
  }

  get(key: string): Promise<Dated<Uint8Array | undefined>> {
    return this.#dated(({ values }) => values.get(key));
  }

  list(prefix: string, options: ListOptions): Promise<Dated<string[]>> {
    return this.#dated(({ values }) => values.list(prefix, options));
  }

  keys(range: KeyRange): Promise<Dated<string[]>> {
    return this.#dated(({ values }) => values.keys(range));
  }

  // ---- writing

  async commit(group: Group): Promise<boolean> {
    const { epoch, after, batches } = group;
    for (;;) {
      if (!this.#isBefore(group)) await this.#syncs.pass();
      const head = this.#head;
      if (!head || !this.#isBefore(group)) return false;
      await this.#keep(head);
      const bytes = encodeGroup(group, this.#mirror.last);
      const sequence = head.sequence + 1;
      const parted = await this.#part(bytes, sequence, epoch);
      const written = await this.#replace(head, {
        ...{ epoch, sequence, parted, index: after + batches.length },
        snapshot: this.#snapshots.ready(epoch) ?? head.snapshot,
        group: parted ? Buffer.alloc(0) : bytes,
      });
      if (!written) continue;
      const { last: before } = this.#mirror;
      // A reader may have seen it before its answer came here.
      if (this.#mirror.sequence < sequence)
        this.#mirror.apply({ fed: { id: group.id, first: after + 1, batches }, changes: [...group.changes], before });
      // Whether or not it succeeds: the next group asks again.
      this.#keep(written).catch(() => undefined);
      this.#snapshots.consider(this.#mirror, written, bytes.length);
      return true;
    }
  }

  #isBefore({ epoch, after }: Group): boolean {
    return !this.#isStale && this.#head?.isSound === true && this.#head.epoch === epoch && this.#head.index === after;
  }

  async #part(bytes: Buffer, sequence: number, epoch: Epoch): Promise<Parted | undefined> {
    if (bytes.length <= INLINE_BYTES_MAX) return undefined;
    return writeParts(this.#client, this.#names, bytes, { role: 'group', sequence, epoch });
  }

  /** @returns the new head; undefined: another one has replaced it */
  async #replace(
    { resourceVersion }: Pick<ReadHead, 'resourceVersion'>,
    { group, ...head }: StoredHead & Pick<ReadHead, 'group'>,
  ): Promise<ReadHead | undefined> {
    const written = await this.#client.replace('secrets', this.#headObject(head, group, resourceVersion));
    this.#isStale = !written;
    if (!written) return undefined;
    this.#writes++;
    this.#head = readHead(written);
    return this.#head;
  }

  /**
   * Gives the group that the head holds an object of its own: the next head does not hold it.
   *
   * @throws Unreachable, StorageError where it has none
   */
  async #keep(head: ReadHead): Promise<void> {
    const { sequence, parted, group, epoch, index } = head;
    if (head.resourceVersion === this.#kept || (!parted && group.length === 0)) return;
    const name = this.#names.log(sequence);
    const labels = labelsOf(this.#names, 'log', sequence, epoch);
    const data = {
      head: encodeHead({ epoch, index, sequence, parted, snapshot: undefined }).toString('base64'),
      group: group.toString('base64'),
    };
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      const created = await this.#client.create<SecretObject>('secrets', { metadata: { name, labels }, data });
      if (created || (await this.#overwrite(name, data, head))) {
        this.#kept = head.resourceVersion;
        return;
      }
    }
    throw new Unreachable(`too many conflicting updates to the Secret ${name}`);
  }

  /** @returns false where the object was changed or removed meanwhile */
  async #overwrite(name: string, data: Readonly<Record<'head' | 'group', string>>, head: ReadHead): Promise<boolean> {
    const found = await this.#client.read<SecretObject>('secrets', name);
    if (!found) return false;
    if (found.data?.['group'] === data.group && found.data['head'] === data.head) return true;
    // A head is replaced once its group is kept, or by a backup that knows nothing of the group.
    if ((await this.#client.version('secrets', this.#names.head)) !== head.resourceVersion) return true;
    // Left from before a backup was restored.
    return (await this.#client.replace<SecretObject>('secrets', { ...found, data })) !== undefined;
  }

  async claim(epoch: Epoch): Promise<Head> {
    for (;;) {
      await this.#syncs.pass();
      const head = this.#head;
      if (head?.isSound && head.epoch >= epoch) return { epoch: head.epoch, index: head.index };
      const claimed = head?.isSound ? await this.#replace(head, { ...head, epoch }) : await this.#mend(epoch, head);
      if (claimed) return { epoch: claimed.epoch, index: claimed.index };
    }
  }

  /**
   * Writes a head anew from what this node knows: somebody has deleted or changed it.
   *
   * @returns undefined where it has to be looked at again
   */
  async #mend(epoch: Epoch, found: ReadHead | undefined): Promise<ReadHead | undefined> {
    const { sequence, index } = this.#mirror;
    const snapshot = await this.#snapshots.take(this.#mirror, epoch);
    const head = { epoch, index, sequence, parted: undefined, snapshot };
    if (found) return this.#replace(found, { ...head, group: Buffer.alloc(0) });
    await this.#client.create('secrets', this.#headObject(head, Buffer.alloc(0), undefined));
    return undefined;
  }

  // ---- the feed

  async feed(after: number): Promise<Feed> {
    const head = await this.head();
    return { head, groups: this.#mirror.groupsAfter(after) };
  }

  async holds({ id, after }: Pick<Group, 'id' | 'after'>): Promise<boolean> {
    await this.#syncs.pass();
    return this.#mirror.groupsAfter(after).some((group) => group.id === id);
  }

  trim(upTo: number): Promise<void> {
    this.#mirror.forget(upTo);
    return Promise.resolve();
  }

  nowMs(): Promise<number> {
    return this.#client.nowMs();
  }

  /** A look every second is soon enough: who reads asks first. */
  onHint(): void {
    // Nothing is told.
  }

  close(): Promise<void> {
    this.#client.close();
    return Promise.resolve();
  }
}
