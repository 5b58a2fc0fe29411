import koffi from 'koffi';
import { CryptokiError, codeOf } from './return-codes.ts';

/** `CK_ULONG`, handles and pointers all have this size on the 64-bit Unix systems that the server runs on. */
export const WORD_BYTES = 8;

/** A number, or the address of some bytes. */
export type Word = number | bigint | Uint8Array;

/** The place of each function in `CK_FUNCTION_LIST`, which begins with a version (PKCS #11 2.40, section 3.6). */
const PLACES = {
  C_Initialize: 1,
  C_Finalize: 2,
  C_GetSlotList: 5,
  C_GetTokenInfo: 7,
  C_OpenSession: 13,
  C_Login: 19,
  C_CreateObject: 21,
  C_DestroyObject: 23,
  C_GetAttributeValue: 25,
  C_FindObjectsInit: 27,
  C_FindObjects: 28,
  C_FindObjectsFinal: 29,
  C_EncryptInit: 30,
  C_Encrypt: 31,
  C_DecryptInit: 34,
  C_Decrypt: 35,
  C_SignInit: 43,
  C_Sign: 44,
  C_GenerateKeyPair: 60,
  C_GenerateRandom: 65,
} as const;

/** Koffi unloads a library when its handle is garbage collected, and the function list would then dangle. */
const libraries = new Map<string, ReturnType<typeof koffi.load>>();
/** By the number of parameters. Koffi never frees a type. */
const prototypes: ReturnType<typeof koffi.proto>[] = [];

/** Called before each function, and with its return code after it. */
export type Tracer = (name: string, result?: string) => void;

/** A PKCS #11 library. Its calls block, and a mistake of its maker ends the process. */
export class Cryptoki {
  readonly #functions: bigint;
  readonly #trace: Tracer | undefined;
  /** A library may use an address after the call that gave it, so that these must not be collected meanwhile. */
  readonly #lent: Uint8Array[] = [];

  /** @throws Error where the file is no such library */
  constructor(path: string, trace?: Tracer) {
    this.#trace = trace;
    const list = this.struct(0);
    const library = libraries.get(path) ?? koffi.load(path);
    libraries.set(path, library);
    // Libraries need not export any other function.
    const getList = library.func('unsigned long C_GetFunctionList(void *)') as (list: Uint8Array) => number;
    this.#check('C_GetFunctionList', () => getList(list));
    this.#functions = wordAt(list, 0);
  }

  /** @throws CryptokiError */
  call(name: keyof typeof PLACES, ...words: readonly Word[]): void {
    const address = koffi.decode(this.#functions, PLACES[name] * WORD_BYTES, 'void *') as bigint;
    const type = (prototypes[words.length] ??= koffi.proto(
      'unsigned long',
      words.map(() => 'unsigned long'),
    ));
    this.#check(name, () => Number(koffi.call(address, type, ...words.map((word) => this.#numberOf(word)))));
  }

  #check(name: string, call: () => number): void {
    this.#trace?.(name);
    const returned = call();
    this.#trace?.(name, codeOf(returned));
    if (returned !== 0) throw new CryptokiError(name, returned);
  }

  /** A structure of the standard: those that a seal needs consist of words alone. */
  struct(...words: readonly Word[]): Uint8Array {
    const made = this.room(words.length * WORD_BYTES);
    new BigUint64Array(made.buffer).set(words.map((word) => this.#numberOf(word)));
    return made;
  }

  /** Bytes that stay at their address until `release`. */
  room(count: number): Uint8Array {
    const made = new Uint8Array(new ArrayBuffer(count));
    this.#lent.push(made);
    return made;
  }

  /** Overwrites all that the library was given: keys and the PIN are among it. */
  release(): void {
    for (const bytes of this.#lent.splice(0)) bytes.fill(0);
  }

  #numberOf(word: Word): bigint {
    if (typeof word !== 'object') return BigInt(word);
    if (this.#lent.includes(word)) return koffi.address(word);
    const copy = this.room(word.length);
    copy.set(word);
    return koffi.address(copy);
  }
}

/** @param struct made by `struct` or `room` */
export const wordAt = (struct: Uint8Array, index: number): bigint =>
  new BigUint64Array(struct.buffer, index * WORD_BYTES, 1)[0] ?? 0n;
