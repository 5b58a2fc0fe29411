import type { V1Secret } from '@kubernetes/client-node';
import type { Random } from '@coffer/kernel';
import type { Cluster, Place, Stored } from '../cluster/cluster.ts';
import { labelsOf, namesOf } from './names.ts';
import { PlanError } from './plan.ts';
import { SECRET, textOf } from './tls.ts';

const KEY_BYTES = 32;

/**
 * Secrets of a cluster. No owner has them removed: its volumes stay when the resource is deleted, and would be of no
 * use without them.
 */
export class ClusterKeys {
  readonly #cluster: Cluster;
  readonly #random: Random;

  constructor(cluster: Cluster, random: Random) {
    this.#cluster = cluster;
    this.#random = random;
  }

  /**
   * Makes the key that unseals the nodes, once.
   *
   * @param mayExist whether there is data that another key opens
   * @throws PlanError where the key is lost
   */
  async ensureSealKey(place: Place, mayExist: boolean): Promise<void> {
    const name = namesOf(place).sealKey;
    if (await this.#cluster.read(SECRET, { ...place, name })) return;
    if (mayExist)
      throw new PlanError(
        'SealKeyMissing',
        `Secret ${name} is missing, and no node can unseal without it: restore it before any pod restarts`,
      );
    await this.#make(place, name, { key: Buffer.from(this.#random.bytes(KEY_BYTES)) });
  }

  /** @returns undefined where somebody took it away, or none was kept yet */
  async read(place: Place, name: string, member: string): Promise<string | undefined> {
    const secret = await this.#cluster.read<V1Secret>(SECRET, { ...place, name });
    return (secret && textOf(secret, member)) || undefined;
  }

  /** Makes the Secret, so that it is certain that it can be written before there is something to keep. */
  prepare(place: Place, name: string): Promise<Stored<V1Secret>> {
    return this.#make(place, name, {});
  }

  async keep(place: Place, name: string, texts: Readonly<Record<string, string>>): Promise<void> {
    const data = Object.entries(texts).map(([key, text]) => [key, Buffer.from(text).toString('base64')]);
    await this.#cluster.apply<V1Secret>({ ...this.#frame(place, name), data: Object.fromEntries(data) });
  }

  #make(place: Place, name: string, bytes: Readonly<Record<string, Buffer>>): Promise<Stored<V1Secret>> {
    const data = Object.entries(bytes).map(([key, value]) => [key, value.toString('base64')]);
    const secret = { ...this.#frame(place, name), data: Object.fromEntries(data) as Record<string, string> };
    return this.#cluster.make<V1Secret>(secret, { ...place, name });
  }

  #frame = ({ namespace, name: owner }: Place, name: string) => ({
    ...SECRET,
    metadata: { namespace, name, labels: labelsOf({ name: owner }) },
    type: 'Opaque',
  });
}
