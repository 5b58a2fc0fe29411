import { createCipheriv, randomBytes } from 'node:crypto';
import { createWriteStream } from 'node:fs';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { gzipSync } from 'node:zlib';
import { split } from '@coffer/barrier';
import { ByteWriter, systemRandom } from '@coffer/kernel';
import { writeArchive } from '@coffer/snapshot';

type Field = number | boolean | string | Uint8Array | readonly Field[];

/** A message of protocol buffers, by the numbers of its fields. Lists are repeated fields. */
export function message(fields: Readonly<Record<number, Field>>): Uint8Array {
  const writer = new ByteWriter();
  const write = (field: number, value: Field): void => {
    if (typeof value === 'number' || typeof value === 'boolean') {
      writer.varint(field * 8);
      writer.varint(Number(value));
    } else if (typeof value === 'string' || value instanceof Uint8Array) {
      writer.varint(field * 8 + 2);
      writer.bytes(Buffer.from(value as string));
    } else for (const each of value) write(field, each);
  };
  for (const [field, value] of Object.entries(fields)) write(Number(field), value);
  return writer.view();
}

/** `google.protobuf.Timestamp` or `Duration`. */
export const timeMessage = (milliseconds: number): Uint8Array =>
  message({ 1: Math.floor(milliseconds / 1000), 2: (milliseconds % 1000) * 1e6 });

/** A stream of Snappy whose chunks are not compressed. */
export function snappy(plain: Uint8Array): Uint8Array {
  const header = Buffer.from([0xff, 6, 0, 0, ...Buffer.from('sNaPpY')]);
  const chunk = Buffer.alloc(8);
  chunk[0] = 1;
  chunk.writeUIntLE(plain.length + 4, 1, 3);
  return Buffer.concat([Buffer.from('S'), header, chunk, plain]);
}

export const gzipped = (value: unknown): Uint8Array =>
  Buffer.concat([Buffer.from('G'), gzipSync(JSON.stringify(value))]);

const THRESHOLD = 2;
const BOUND = 2;

/** The storage of a Vault, with keys of its own, that is saved as its Raft snapshots are. */
export class OldServer {
  readonly #stored = new Map<string, Uint8Array>();
  readonly #keys = [randomBytes(32), randomBytes(32)] as const;
  readonly shares: readonly Uint8Array[];

  constructor() {
    const unsealKey = randomBytes(32);
    const rootKey = randomBytes(32);
    this.shares = split(unsealKey, 3, THRESHOLD, systemRandom);
    this.#stored.set('core/seal-config', json({ type: 'shamir', secret_shares: 3, secret_threshold: THRESHOLD }));
    const sealed = gcm(unsealKey, json([rootKey.toString('base64')]));
    this.#stored.set('core/hsm/barrier-unseal-keys', message({ 1: sealed }));
    const keyring = { Keys: this.#keys.map((key, index) => ({ Term: index + 1, Value: key.toString('base64') })) };
    this.#stored.set('core/keyring', envelope(1, 'core/keyring', rootKey, json(keyring)));
  }

  /** Bytes as they are, all else as JSON. Terms take turns. */
  put(key: string, value: unknown): this {
    const term = (this.#stored.size % 2) + 1;
    const plain = value instanceof Uint8Array ? value : json(value);
    this.#stored.set(key, envelope(term, key, this.#keys[term - 1] ?? this.#keys[0], plain));
    return this;
  }

  /** What lies in the storage, to be changed. */
  stored(key: string): Uint8Array {
    return this.#stored.get(key) ?? new Uint8Array();
  }

  async save(file: string): Promise<void> {
    const state = this.#state();
    const archive = writeArchive({
      meta: { ID: '1', Index: 1, Term: 1, Configuration: { Servers: [] }, Format: '', ClusterID: '' },
      stateBytes: state.length,
      contents: Readable.from([state]),
      seal: (sums) => sums,
      nowMs: 0,
    });
    await pipeline(archive, createWriteStream(file));
  }

  #state(): Uint8Array {
    const writer = new ByteWriter();
    for (const [key, value] of this.#stored) writer.bytes(message({ 1: key, 2: value }));
    return writer.view();
  }
}

const json = (value: unknown): Uint8Array => Buffer.from(JSON.stringify(value));

function gcm(key: Uint8Array, plain: Uint8Array, boundTo?: string): Buffer {
  const nonce = randomBytes(12);
  const cipher = createCipheriv('aes-256-gcm', key, nonce);
  if (boundTo !== undefined) cipher.setAAD(Buffer.from(boundTo));
  return Buffer.concat([nonce, cipher.update(plain), cipher.final(), cipher.getAuthTag()]);
}

function envelope(term: number, path: string, key: Uint8Array, plain: Uint8Array): Uint8Array {
  const header = Buffer.alloc(5, BOUND);
  header.writeUInt32BE(term);
  return Buffer.concat([header, gcm(key, plain, path)]);
}
