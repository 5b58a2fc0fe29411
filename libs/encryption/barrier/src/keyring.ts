import { createSecretKey } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import { assert, decodeUtf8, equalInConstantTime, wipe } from '@coffer/kernel';
import { BarrierError } from './barrier.ts';
import { keyFromText, keyToText } from './key-text.ts';

/** One data key. Times in milliseconds since 1970. */
export interface DataKey {
  readonly term: number;
  readonly key: Uint8Array;
  readonly installedMs: number;
}

export const KEY_BYTES = 32;

interface StoredKeyring {
  readonly version: 1;
  readonly keys: readonly { readonly term: number; readonly key: string; readonly installedMs: number }[];
  /** No stored value needs these, but a snapshot may. */
  readonly retired?: StoredKeyring['keys'];
  /** Since data format 7. */
  readonly derivation?: StoredKeyring['keys'];
}

/** The data keys by term; the newest encrypts, all decrypt. Immutable but for `wipe`. */
export class Keyring {
  readonly #keys: ReadonlyMap<number, DataKey>;
  /** Made when first used. Their memory is overwritten by Node when they are collected. */
  readonly #cipherKeys = new Map<number, KeyObject>();
  #wiped = false;
  readonly newest: DataKey;
  /** Keys that a restore or a failback rolled back. They only open the snapshots that were saved under them. */
  readonly #retired: readonly DataKey[];
  /** The derivation key's versions from 2 on, each with the term that it came with. Version 1 has its own record. */
  readonly derivation: readonly DataKey[];

  /** @throws AssertionFailure without keys */
  constructor(keys: readonly DataKey[], retired: readonly DataKey[] = [], derivation: readonly DataKey[] = []) {
    this.derivation = derivation;
    this.#retired = retired;
    this.#keys = new Map(keys.map((key) => [key.term, key]));
    const newest = [...this.#keys.values()].sort((a, b) => b.term - a.term)[0];
    assert(newest !== undefined, 'a keyring has a key');
    assert(
      [...this.#keys.values()].every(({ key }) => key.length === KEY_BYTES),
      'data keys have 256 bits',
    );
    this.newest = newest;
  }

  key(term: number): DataKey | undefined {
    return this.#keys.get(term);
  }

  /**
   * The key of a term in the form for encryption; undefined for an unknown term.
   *
   * @throws BarrierError `sealed` once wiped: what remains then is no key
   */
  cipherKey(term: number): KeyObject | undefined {
    if (this.#wiped) throw new BarrierError('sealed', 'the keyring has been wiped');
    const known = this.#cipherKeys.get(term);
    if (known) return known;
    const key = this.#keys.get(term);
    if (!key) return undefined;
    const made = createSecretKey(key.key);
    this.#cipherKeys.set(term, made);
    return made;
  }

  with(key: DataKey, derivationKey?: Uint8Array): Keyring {
    const derivation = this.derivation.map(copyOf).concat(derivationKey ? { ...key, key: derivationKey } : []);
    return new Keyring([...this.#keys.values(), key], this.#retired.map(copyOf), derivation);
  }

  /** Every key that has had a term: the current one, then retired ones. */
  candidates(term: number): readonly DataKey[] {
    return [this.key(term) ?? [], this.#retired.filter((key) => key.term === term)].flat();
  }

  /** A copy that also has, as retired keys, those of the keyring that it replaces; unless that is another cluster's. */
  replacing(former: Keyring): Keyring {
    const has = ({ term, key }: DataKey): boolean =>
      this.candidates(term).some((own) => equalInConstantTime(own.key, key));
    const all = [...former.#keys.values(), ...former.#retired];
    const lacking = all.some(has) ? all.filter((key) => !has(key)) : [];
    const retired = [...this.#retired, ...lacking].map(copyOf);
    return new Keyring([...this.#keys.values()].map(copyOf), retired, this.derivation.map(copyOf));
  }

  /** Adds the later derivation keys of the same cluster, so that a restore does not bring back a leaked one. */
  serializeForRestore(present: Keyring): Uint8Array {
    const isNew = ({ key }: DataKey): boolean => !this.derivation.some((own) => equalInConstantTime(own.key, key));
    const later = this.sharedTerm(present) > 0 ? present.derivation.filter(isNew) : [];
    return new Keyring([...this.#keys.values()], this.#retired, [...this.derivation, ...later]).serialize();
  }

  /** Whether it has every key of another keyring. */
  includes(other: Keyring): boolean {
    return other.#keys.values().every(({ term, key }) => {
      const own = this.key(term);
      return own !== undefined && equalInConstantTime(own.key, key);
    });
  }

  /** The term of the newest key that both have; 0 if there is none. */
  sharedTerm(other: Keyring): number {
    const shared = [...other.#keys.values()].filter((key) => this.includes(new Keyring([key])));
    return Math.max(0, ...shared.map(({ term }) => term));
  }

  serialize(): Uint8Array {
    const [keys, retired] = [[...this.#keys.values()].map(storedKey), this.#retired.map(storedKey)];
    const rotated = this.derivation.length > 0 && { derivation: this.derivation.map(storedKey) };
    const stored: StoredKeyring = { version: 1, keys, ...(retired.length > 0 && { retired }), ...rotated };
    return new TextEncoder().encode(JSON.stringify(stored));
  }

  /** @throws BarrierError `corrupt` */
  static parse(bytes: Uint8Array): Keyring {
    let stored: StoredKeyring | null;
    try {
      stored = JSON.parse(decodeUtf8(bytes)) as StoredKeyring | null;
    } catch {
      // The cause would quote what it could not read.
      throw new BarrierError('corrupt', 'the keyring cannot be read');
    }
    if (stored?.version !== 1 || !Array.isArray(stored.keys) || stored.keys.length === 0)
      throw new BarrierError('corrupt', 'the keyring has an unknown format');
    return new Keyring(stored.keys.map(dataKey), stored.retired?.map(dataKey), stored.derivation?.map(dataKey));
  }

  /** Overwrites the keys. */
  wipe(): void {
    for (const { key } of [...this.#keys.values(), ...this.#retired, ...this.derivation]) wipe(key);
    this.#cipherKeys.clear();
    this.#wiped = true;
  }

  /** Overwrites the keys, apart from those that another keyring shares with it. */
  wipeAllBut(other: Keyring): void {
    for (const { term, key } of this.#keys.values()) if (other.key(term)?.key !== key) wipe(key);
    for (const { key } of [...this.#retired, ...this.derivation]) wipe(key);
    this.#cipherKeys.clear();
    this.#wiped = true;
  }
}

const copyOf = (original: DataKey): DataKey => ({ ...original, key: new Uint8Array(original.key) });

const storedKey = ({ term, key, installedMs }: DataKey): StoredKeyring['keys'][number] => ({
  term,
  key: keyToText(key),
  installedMs,
});

function dataKey({ term, key, installedMs }: StoredKeyring['keys'][number]): DataKey {
  const bytes = typeof key === 'string' ? keyFromText(key) : new Uint8Array(0);
  if (!Number.isSafeInteger(term) || term < 1 || !Number.isFinite(installedMs) || bytes.length !== KEY_BYTES)
    throw new BarrierError('corrupt', 'a key in the keyring has an unknown format');
  return { term, installedMs, key: bytes };
}
