import { systemRandom } from '@coffer/kernel';
import type { Epoch } from '@coffer/storage';
import type { Parted, SecretObject } from './head-object.codec.ts';
import type { KubernetesClient } from './kubernetes-client.ts';
import { EPOCH, ROLE, SEQUENCE, STORAGE } from './object-names.ts';
import type { ObjectNames } from './object-names.ts';

/** Kubernetes takes a mebibyte of values in a Secret. */
const PART_BYTES = 1_000_000;
const READ_AT_ONCE = 8;

export interface PartTraits {
  /** `group`, or `state`: a snapshot. */
  readonly role: 'group' | 'state';
  /** The group that they are of. */
  readonly sequence: number;
  readonly epoch: Epoch;
}

/** Labels of an object that is removed some time. */
export const labelsOf = (names: ObjectNames, role: string, sequence: number, epoch: Epoch): Record<string, string> => ({
  [STORAGE]: names.base,
  [ROLE]: role,
  [SEQUENCE]: String(sequence),
  [EPOCH]: String(epoch),
});

/** Keeps any number of bytes, in as many Secrets as it takes. Nobody reads them before something names their id. */
export async function writeParts(
  client: KubernetesClient,
  names: ObjectNames,
  bytes: Buffer,
  { role, sequence, epoch }: PartTraits,
): Promise<Parted> {
  const id = systemRandom.uuid();
  const parts = Math.ceil(bytes.length / PART_BYTES);
  for (let at = 0; at < parts; at++) {
    const part = bytes.subarray(at * PART_BYTES, (at + 1) * PART_BYTES);
    // One that is there is this one: nobody else knows the id, and a proxy may have asked twice.
    await client.create<SecretObject>('secrets', {
      metadata: { name: names.part(id, at), labels: labelsOf(names, role, sequence, epoch) },
      data: { part: part.toString('base64') },
    });
  }
  return { id, parts };
}

/** @returns undefined where one of them is gone */
export async function readParts(
  client: KubernetesClient,
  names: ObjectNames,
  { id, parts }: Parted,
): Promise<Buffer | undefined> {
  const found: (string | undefined)[] = [];
  for (let at = 0; at < parts; at += READ_AT_ONCE) {
    const some = Array.from({ length: Math.min(READ_AT_ONCE, parts - at) }, (_, way) => names.part(id, at + way));
    const objects = await Promise.all(some.map((name) => client.read<SecretObject>('secrets', name)));
    found.push(...objects.map((object) => object?.data?.['part']));
  }
  if (found.includes(undefined)) return undefined;
  return Buffer.concat(found.map((part) => Buffer.from(part ?? '', 'base64')));
}
