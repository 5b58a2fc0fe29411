import koffi from 'koffi';
import { assert } from '@coffer/kernel';

/*
 * Node makes a native cipher and three buffers for each text, which costs ten times what OpenSSL takes to encrypt a
 * short one. So this file calls Node's own OpenSSL by the functions that Node exports for compiled parts, with one
 * context for all texts (`EVP_EncryptInit(3)`, "AEAD Interface"). OpenSSL trusts lengths: all are checked here.
 */

const KEY_BYTES = { 'aes-128-gcm': 16, 'aes-256-gcm': 32, 'chacha20-poly1305': 32 } as const;

/** By OpenSSL's name. */
export type CipherName = keyof typeof KEY_BYTES;

export const NONCE_BYTES = 12;
export const TAG_BYTES = 16;

/** What a text is encrypted or decrypted with. */
export interface Keying {
  readonly cipher: CipherName;
  readonly key: Uint8Array;
  readonly nonce: Uint8Array;
  readonly associatedData: Uint8Array;
}

/** OpenSSL counts bytes in an `int`. */
const BYTES_MAX = 2 ** 31 - 1;
const [DECRYPT, ENCRYPT] = [0, 1];
/** `EVP_CTRL_AEAD_GET_TAG` and `EVP_CTRL_AEAD_SET_TAG` of `evp.h`. */
const [GET_TAG, SET_TAG] = [0x10, 0x11];

/**
 * Of something that OpenSSL has made, or of bytes that are certain to outlive the call. `koffi` passes a number on much
 * faster than a pointer, whose kind it has to find out.
 */
type Address = number | bigint;
const NONE = 0;

const openSsl = koffi.load(null);
const newContext = openSsl.func('uintptr_t EVP_CIPHER_CTX_new()') as () => Address;
const resetContext = openSsl.func('int EVP_CIPHER_CTX_reset(uintptr_t)') as (context: Address) => number;
const clearErrors = openSsl.func('void ERR_clear_error()') as () => void;
const fetchCipher = openSsl.func('uintptr_t EVP_CIPHER_fetch(void *, const char *, void *)') as (
  library: null,
  name: string,
  properties: null,
) => Address;
/** What is `NONE` or null stays as it was. */
type Init<Bytes> = (context: Address, cipher: Address, engine: 0, key: Bytes, nonce: Address, way: number) => number;
const initBy = (bytes: string): unknown =>
  openSsl.func(`int EVP_CipherInit_ex(uintptr_t, uintptr_t, uintptr_t, ${bytes}, uintptr_t, int)`);
const init = initBy('uint8_t *') as Init<Uint8Array | null>;
const initAt = initBy('uintptr_t') as Init<Address>;
/** Takes associated data without `into`. Not `EVP_Cipher`: that returns 0 for a good tag and for some failures. */
type Update<Bytes> = (context: Address, into: Bytes, written: Address, from: Bytes, length: number) => number;
const updateBy = (bytes: string): unknown =>
  openSsl.func(`int EVP_CipherUpdate(uintptr_t, ${bytes}, uintptr_t, ${bytes}, int)`);
const update = updateBy('uint8_t *') as Update<Uint8Array | null>;
const updateAt = updateBy('uintptr_t') as Update<Address>;
/** Makes the tag, or judges it. It writes nothing: these ciphers have no blocks. */
const finish = openSsl.func('int EVP_CipherFinal_ex(uintptr_t, uintptr_t, uintptr_t)') as (
  context: Address,
  into: 0,
  written: Address,
) => number;
const control = openSsl.func('int EVP_CIPHER_CTX_ctrl(uintptr_t, int, int, uintptr_t)') as (
  context: Address,
  command: number,
  length: number,
  bytes: Address,
) => number;

const context = newContext();
const fetched = new Map<CipherName, Address>();
/** What the context is set up for; undefined while it is empty. */
let present: CipherName | undefined;

/** These lie outside of V8's heap. To move a short array out of it for OpenSSL costs more than the encryption. */
const nonceOutside = new Uint8Array(new ArrayBuffer(NONCE_BYTES));
const tag = new Uint8Array(new ArrayBuffer(TAG_BYTES));
const written = new Int32Array(new ArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
const [nonceAt, tagAt, writtenAt] = [addressOf(nonceOutside), addressOf(tag), addressOf(written)];

/** To ask for it takes a buffer out of V8's heap: it moves no more. */
function addressOf(buffer: ArrayBufferView): number {
  const address = Number(koffi.address(buffer));
  assert(Number.isSafeInteger(address + buffer.byteLength), 'a buffer has exact addresses');
  return address;
}

/** @throws Error where OpenSSL has failed */
function check(isDone: boolean, what: string): void {
  if (isDone) return;
  // Node would take them for errors of its next call.
  clearErrors();
  throw new Error(`OpenSSL could not ${what}`);
}

/**
 * The last key stays in the context until the present work is over, not longer. What OpenSSL copied to the stack of
 * `koffi` stays until a later call overwrites it: ChaCha20 does so with the key of a long text.
 */
function forgetKey(): void {
  present = undefined;
  check(resetContext(context) === 1, 'empty a cipher');
}

/** Makes the context one of this cipher. */
function setUp(cipher: CipherName, key: Uint8Array): void {
  assert(key.length === KEY_BYTES[cipher], 'a key fits its cipher');
  if (present === cipher) return;
  const found = fetched.get(cipher) ?? fetchCipher(null, cipher, null);
  check(found !== NONE && context !== NONE, `make the cipher ${cipher}`);
  fetched.set(cipher, found);
  if (present === undefined) queueMicrotask(forgetKey);
  present = undefined;
  check(init(context, found, NONE, null, NONE, ENCRYPT) === 1, `set up ${cipher}`);
  present = cipher;
}

/** All but the tag. */
function pass({ cipher, key, nonce, associatedData }: Keying, direction: number, from: Uint8Array, into: Uint8Array) {
  assert(nonce.length === NONCE_BYTES && into.length >= from.length, 'a nonce fits, and the result has room');
  assert(from.length <= BYTES_MAX && associatedData.length <= BYTES_MAX, 'a text for a cipher is below 2 GiB');
  setUp(cipher, key);
  nonceOutside.set(nonce);
  check(init(context, NONE, NONE, key, nonceAt, direction) === 1, 'take a key');
  // An empty buffer may have no address, which would end the text.
  if (associatedData.length > 0)
    check(update(context, null, writtenAt, associatedData, associatedData.length) === 1, 'take data');
  if (from.length > 0) checkText(update(context, into, writtenAt, from, from.length), from.length);
}

function checkText(result: number, length: number): void {
  check(result === 1 && written[0] === length, 'take a text');
}

function writeTag(into: Address): void {
  check(finish(context, NONE, writtenAt) === 1 && control(context, GET_TAG, TAG_BYTES, into) === 1, 'make a tag');
}

/** Writes the ciphertext, and behind it the tag. @param into `TAG_BYTES` longer than the text */
export function encryptInto(keying: Keying, plain: Uint8Array, into: Uint8Array): void {
  pass(keying, ENCRYPT, plain, into);
  writeTag(tagAt);
  into.set(tag, plain.length);
}

/** Where a nonce, a text and room for its tag lie behind one another. */
export interface Place {
  readonly at: number;
  /** Of all three. */
  readonly length: number;
}

/** Encrypts texts without associated data where they lie, in half the time of `encryptInto`. */
export function encryptInPlace(cipher: CipherName, key: Uint8Array, sheet: Uint8Array, places: readonly Place[]): void {
  setUp(cipher, key);
  check(init(context, NONE, NONE, key, NONE, ENCRYPT) === 1, 'take a key');
  const start = addressOf(sheet);
  assert(sheet.length <= BYTES_MAX, 'a sheet is below 2 GiB');
  for (const { at, length } of places) {
    const [text, textBytes] = [start + at + NONCE_BYTES, length - NONCE_BYTES - TAG_BYTES];
    assert(at >= 0 && textBytes >= 0 && at + length <= sheet.length, 'a text lies on its sheet');
    check(initAt(context, NONE, NONE, NONE, start + at, ENCRYPT) === 1, 'take a nonce');
    if (textBytes > 0) checkText(updateAt(context, text, writtenAt, text, textBytes), textBytes);
    writeTag(text + textBytes);
  }
}

/**
 * @param sealed what `encryptInto` wrote
 * @returns undefined where another key, nonce or associated data made it, or it was changed
 */
export function decrypted(keying: Keying, sealed: Uint8Array): Buffer | undefined {
  if (sealed.length < TAG_BYTES) return undefined;
  const plain = Buffer.allocUnsafe(sealed.length - TAG_BYTES);
  pass(keying, DECRYPT, sealed.subarray(0, plain.length), plain);
  tag.set(sealed.subarray(plain.length));
  check(control(context, SET_TAG, TAG_BYTES, tagAt) === 1, 'take a tag');
  if (finish(context, NONE, writtenAt) === 1) return plain;
  clearErrors();
  plain.fill(0);
  return undefined;
}
