import { decodeUtf8Lossy } from '@coffer/kernel';
import { Cryptoki, WORD_BYTES, wordAt } from './cryptoki.ts';
import type { Tracer, Word } from './cryptoki.ts';
import { withLoginLock } from './login-lock.ts';
import { FinalTryError, LoginRequiredError } from './messages.ts';
import type { TokenAccess, TokenStatus } from './messages.ts';
import { CryptokiError } from './return-codes.ts';
import { TokenLock } from './token-lock.ts';
import { CKA } from './token-objects.ts';

const CKF_OS_LOCKING_OK = 2;
const CKF_RW_SESSION = 2;
const CKF_SERIAL_SESSION = 4;
const CKF_USER_PIN_COUNT_LOW = 0x10000n;
const CKF_USER_PIN_FINAL_TRY = 0x20000n;
const CKU_USER = 1;
const CKU_CONTEXT_SPECIFIC = 2;
/** Of tokens that store `CKA_ALWAYS_AUTHENTICATE` without enforcing it. */
const NO_CONTEXT_LOGIN = ['CKR_USER_TYPE_INVALID', 'CKR_OPERATION_NOT_INITIALIZED'];
const CK_UNAVAILABLE_INFORMATION = 2n ** 64n - 1n;
/** `CK_TOKEN_INFO`, which begins with the label, filled up with blanks. */
const TOKEN_INFO_BYTES = 208;
const LABEL_BYTES = 32;
/** Label, manufacturer, model and serial number. The flags follow. */
const IDENTITY_BYTES = 96;
/** More than the longest number of an RSA key, and than anything that a seal has encrypted. */
const OUTPUT_BYTES = 4096;
const OBJECTS_PER_CALL = 8;

/** A `CKA_…` with its value. */
export type Attribute = readonly [type: number, value: number | Uint8Array];

/** A session with a token. All methods block. */
export class TokenSession {
  readonly library: Cryptoki;
  /** Whether the current order permits a context-specific login. */
  mayLogIn = false;
  readonly #access: TokenAccess;
  readonly #slot: bigint;
  readonly #handle: bigint;
  #readWrite: bigint | undefined;

  constructor(access: TokenAccess, trace?: Tracer) {
    this.#access = access;
    const library = (this.library = new Cryptoki(access.library, trace));
    library.call('C_Initialize', library.struct(0, 0, 0, 0, CKF_OS_LOCKING_OK, 0));
    this.#slot = this.#slotOf(access);
    this.#handle = this.#open(access.isReadWrite ?? false);
  }

  #open(isReadWrite: boolean): bigint {
    const opened = this.library.struct(0);
    const flags = CKF_SERIAL_SESSION | (isReadWrite ? CKF_RW_SESSION : 0);
    this.library.call('C_OpenSession', this.#slot, flags, 0, 0, opened);
    return wordAt(opened, 0);
  }

  status(): TokenStatus {
    const info = this.library.room(TOKEN_INFO_BYTES);
    this.library.call('C_GetTokenInfo', this.#slot, info);
    const flags = wordAt(info, IDENTITY_BYTES / WORD_BYTES);
    return {
      id: Buffer.from(info.subarray(0, IDENTITY_BYTES)).toString('base64'),
      hasFailedLogin: (flags & CKF_USER_PIN_COUNT_LOW) !== 0n,
      isFinalTry: (flags & CKF_USER_PIN_FINAL_TRY) !== 0n,
    };
  }

  /** @returns a warning if `isExclusive` cannot be honoured @throws Error that names no PIN */
  logIn(isExclusive = false, userType = CKU_USER): string | undefined {
    const lock = isExclusive ? new TokenLock(this) : undefined;
    withLoginLock(this.#access.library, () => {
      if (!lock) return this.#tryPin(userType);
      // A sealed node asks every few seconds, which must not write to the token each time.
      this.#refuseFinalTry();
      lock.run(() => this.#tryPin(userType));
    });
    return (
      lock?.failure &&
      `the token cannot serialize logins (${lock.failure}): it must allow more wrong PINs than there are nodes`
    );
  }

  #refuseFinalTry(): void {
    if (!this.#access.allowsFinalTry && this.status().isFinalTry) throw new FinalTryError();
  }

  #tryPin(userType: number): void {
    const pin = Buffer.from(this.#access.pin);
    // Some tokens keep a login for all programs of a machine.
    const harmless = ['CKR_USER_ALREADY_LOGGED_IN', ...(userType === CKU_USER ? [] : NO_CONTEXT_LOGIN)];
    // Read only now: another node may just have failed.
    this.#refuseFinalTry();
    try {
      this.library.call('C_Login', this.#handle, userType, pin, pin.length);
    } catch (error) {
      if (!(error instanceof CryptokiError && harmless.includes(error.code))) throw error;
    }
  }

  #slotOf({ slot, tokenLabel }: TokenAccess): bigint {
    if (slot !== undefined && tokenLabel === undefined) return slot;
    const fitting = this.#slots().filter((one) => (slot ?? one) === one && this.#labelIn(one) === tokenLabel);
    const [first, second] = fitting;
    const where = slot === undefined ? '' : ` in slot ${String(slot)}`;
    if (first === undefined) throw new Error(`no token${where} has the label "${tokenLabel ?? ''}"`);
    if (second !== undefined)
      throw new Error(`the tokens in slots ${fitting.join(', ')} have the same label: select one with slot`);
    return first;
  }

  /** Those with a token. */
  #slots(): readonly bigint[] {
    const count = this.library.struct(0);
    this.library.call('C_GetSlotList', 1, 0, count);
    if (wordAt(count, 0) === 0n) return [];
    const slots = this.library.room(Number(wordAt(count, 0)) * WORD_BYTES);
    this.library.call('C_GetSlotList', 1, slots, count);
    return wordsIn(slots, count);
  }

  #labelIn(slot: bigint): string | undefined {
    const info = this.library.room(TOKEN_INFO_BYTES);
    try {
      this.library.call('C_GetTokenInfo', slot, info);
    } catch (error) {
      // Another slot may hold a card that is none of ours.
      if (error instanceof CryptokiError && error.code.startsWith('CKR_TOKEN_NOT_')) return undefined;
      throw error;
    }
    return decodeUtf8Lossy(info.subarray(0, LABEL_BYTES)).replaceAll('\0', ' ').trimEnd();
  }

  #template(attributes: readonly Attribute[]): readonly Word[] {
    const words = attributes.flatMap(([type, value]): readonly Word[] =>
      typeof value === 'number' ? [type, this.library.struct(value), WORD_BYTES] : [type, value, value.length],
    );
    return [this.library.struct(...words), attributes.length];
  }

  /** Shares the login. It stays open, because its session objects would end with it. */
  #writing(): bigint {
    return (this.#readWrite ??= this.#access.isReadWrite ? this.#handle : this.#open(true));
  }

  generateKeyPair(mechanism: number, ofPublic: readonly Attribute[], ofPrivate: readonly Attribute[]): void {
    const { library } = this;
    const session = this.#writing();
    const templates = [...this.#template(ofPublic), ...this.#template(ofPrivate)];
    const handles = [library.struct(0), library.struct(0)];
    library.call('C_GenerateKeyPair', session, library.struct(mechanism, 0, 0), ...templates, ...handles);
  }

  create(attributes: readonly Attribute[]): bigint {
    const created = this.library.struct(0);
    this.library.call('C_CreateObject', this.#writing(), ...this.#template(attributes), created);
    return wordAt(created, 0);
  }

  destroy(object: bigint): void {
    this.library.call('C_DestroyObject', this.#writing(), object);
  }

  find(attributes: readonly Attribute[]): readonly bigint[] {
    const { library } = this;
    const [page, count] = [library.room(OBJECTS_PER_CALL * WORD_BYTES), library.struct(0)];
    library.call('C_FindObjectsInit', this.#handle, ...this.#template(attributes));
    const found = new Set<bigint>();
    // A short page need not be the last. One that only repeats objects ends the search too.
    for (let before = -1; found.size > before;) {
      before = found.size;
      library.call('C_FindObjects', this.#handle, page, OBJECTS_PER_CALL, count);
      for (const object of wordsIn(page, count)) found.add(object);
    }
    library.call('C_FindObjectsFinal', this.#handle);
    return [...found];
  }

  attribute(object: bigint, type: number): Uint8Array {
    const value = this.library.room(OUTPUT_BYTES);
    const template = this.library.struct(type, value, value.length);
    this.library.call('C_GetAttributeValue', this.#handle, object, template, 1);
    const length = wordAt(template, 2);
    return value.slice(0, length === CK_UNAVAILABLE_INFORMATION ? 0 : Number(length));
  }

  /** @returns undefined if it is empty or the token does not return it, for which libraries have various codes */
  optionalAttribute(object: bigint, type: number): Uint8Array | undefined {
    try {
      const value = this.attribute(object, type);
      return value.length > 0 ? value : undefined;
    } catch (error) {
      if (error instanceof CryptokiError) return undefined;
      throw error;
    }
  }

  /** @param mechanism `CK_MECHANISM` */
  crypt(way: 'Encrypt' | 'Decrypt' | 'Sign', mechanism: Uint8Array, key: bigint, input: Uint8Array): Uint8Array {
    const { library } = this;
    const needsLogin = way !== 'Encrypt' && Boolean(this.optionalAttribute(key, CKA.ALWAYS_AUTHENTICATE)?.[0]);
    if (needsLogin && !this.mayLogIn) throw new LoginRequiredError('the key needs a context-specific login');
    const [output, length] = [library.room(OUTPUT_BYTES), library.struct(OUTPUT_BYTES)];
    library.call(`C_${way}Init`, this.#handle, mechanism, key);
    if (needsLogin) this.logIn(false, CKU_CONTEXT_SPECIFIC);
    library.call(`C_${way}`, this.#handle, input, input.length, output, length);
    return output.slice(0, Number(wordAt(length, 0)));
  }

  random(count: number): Uint8Array {
    const bytes = this.library.room(count);
    this.library.call('C_GenerateRandom', this.#handle, bytes, count);
    return bytes.slice();
  }

  /** Ends the login, too. */
  close(): void {
    this.library.call('C_Finalize', 0);
  }
}

const wordsIn = (list: Uint8Array, count: Uint8Array): readonly bigint[] =>
  Array.from({ length: Number(wordAt(count, 0)) }, (_, index) => wordAt(list, index));
