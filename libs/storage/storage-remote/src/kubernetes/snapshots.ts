import type { Log } from '@coffer/kernel';
import type { Epoch } from '@coffer/storage';
import { encodeChanges } from '../node/staged.codec.ts';
import type { ReadHead, Snapshot } from './head-object.codec.ts';
import type { KubernetesClient } from './kubernetes-client.ts';
import type { Mirror } from './mirror.ts';
import { EPOCH, ROLE, SEQUENCE, STORAGE } from './object-names.ts';
import type { ObjectNames } from './object-names.ts';
import { writeParts } from './parts.ts';

/** A snapshot is due after so many groups, if they are a quarter of the values, and after so many at the latest. */
const GROUPS_MIN = 200;
const GROUPS_MAX = 2000;
/** Groups that stay for nodes that are behind. */
const GROUPS_KEPT = 100;

/** Keeps the number of objects small: writes all values as one snapshot now and then, and removes what came before. */
export class Snapshots {
  readonly #client: KubernetesClient;
  readonly #names: ObjectNames;
  readonly #log: Log;
  #taken: { readonly snapshot: Snapshot; readonly epoch: Epoch } | undefined;
  #isBusy = false;
  /** Bytes of the last snapshot, and of the groups since. */
  #before = 0;
  #since = 0;

  constructor(client: KubernetesClient, names: ObjectNames, log: Log) {
    this.#client = client;
    this.#names = names;
    this.#log = log;
  }

  /** One that the next group of this epoch should name. */
  ready(epoch: Epoch): Snapshot | undefined {
    return this.#taken?.epoch === epoch ? this.#taken.snapshot : undefined;
  }

  async take(mirror: Mirror, epoch: Epoch): Promise<Snapshot> {
    const { sequence, index } = mirror;
    const bytes = encodeChanges(mirror.all());
    const parted = await writeParts(this.#client, this.#names, bytes, { role: 'state', sequence, epoch });
    this.#before = bytes.length;
    this.#since = 0;
    return { ...parted, sequence, index };
  }

  /** Told of each group that was written. @param head with the group @param bytes of it */
  consider(mirror: Mirror, head: ReadHead, bytes: number): void {
    this.#since += bytes;
    if (this.#isBusy) return;
    const { snapshot, epoch } = head;
    if (this.#taken && snapshot?.id === this.#taken.snapshot.id) {
      this.#taken = undefined;
      this.#run(() => this.#removeBefore(snapshot, epoch));
    } else if (this.ready(epoch) === undefined && this.#isDue(head)) {
      this.#run(async () => {
        this.#taken = { snapshot: await this.take(mirror, epoch), epoch };
      });
    }
  }

  #isDue({ sequence, snapshot }: ReadHead): boolean {
    const groups = sequence - (snapshot?.sequence ?? 0);
    return groups >= GROUPS_MAX || (groups >= GROUPS_MIN && this.#since * 4 >= this.#before);
  }

  #run(work: () => Promise<void>): void {
    this.#isBusy = true;
    work()
      .catch((error: unknown) => {
        this.#log.warn('failed to clean up storage objects; retrying later', { error });
      })
      .finally(() => {
        this.#isBusy = false;
      });
  }

  /**
   * What a later epoch writes is left alone: its snapshot may not be named yet. Nobody of this one or a former one can
   * name anything any more but what the head does.
   */
  async #removeBefore({ id, sequence }: Snapshot, epoch: Epoch): Promise<void> {
    const { base } = this.#names;
    for (const { name, labels = {} } of await this.#client.list('secrets', `${STORAGE}=${base}`)) {
      const isOver =
        labels[ROLE] === 'state'
          ? !name.includes(id) && Number(labels[EPOCH]) <= epoch
          : Number(labels[SEQUENCE]) <= sequence - GROUPS_KEPT;
      if (isOver) await this.#client.remove('secrets', name);
    }
  }
}
