import type { SignatureScheme } from '@coffer/sdk';

/** The mechanisms that notice a changed ciphertext by themselves. */
export type Mechanism = 'AES_GCM' | 'RSA_PKCS_OAEP';

/** Of each hash for OAEP and PSS: its `CKM_…` and its `CKG_MGF1_…`. */
export const OAEP_HASHES = {
  sha1: [0x220, 1],
  sha224: [0x255, 5],
  sha256: [0x250, 2],
  sha384: [0x260, 3],
  sha512: [0x270, 4],
} as const;
export type OaepHash = keyof typeof OAEP_HASHES;

export const isOaepHash = (name: unknown): name is OaepHash =>
  typeof name === 'string' && Object.hasOwn(OAEP_HASHES, name);

/** The way into a token. One of `slot` and `tokenLabel` is there; with both, both must fit. */
export interface TokenAccess {
  readonly library: string;
  readonly slot: bigint | undefined;
  readonly tokenLabel: string | undefined;
  readonly pin: string;
  /** Some tokens sign only in read-write sessions. */
  readonly isReadWrite?: boolean;
  /** For a token that allows a single attempt, and so always reports `CKF_USER_PIN_FINAL_TRY`. */
  readonly allowsFinalTry?: boolean;
  /** False loads the library without `hideNodeSymbols`. */
  readonly hidesNodeSymbols?: boolean | undefined;
}

/** The `kms_library` blocks, by lower-case name. */
export type KmsLibraries = Readonly<Record<string, Pick<TokenAccess, 'library' | 'hidesNodeSymbols'>>>;

/** What a token reports before a login. */
export interface TokenStatus {
  /** The same by slot and by label, and on each node. */
  readonly id: string;
  /** `CKF_USER_PIN_COUNT_LOW`. Not all tokens report it, or the next. */
  readonly hasFailedLogin: boolean;
  /** `CKF_USER_PIN_FINAL_TRY`. */
  readonly isFinalTry: boolean;
}

/** A key in a token, and how it is used. */
export interface KeyChoice {
  /** '' is any. */
  readonly label: string;
  /** In hex; '' is any. */
  readonly id: string;
  /** Undefined: that of the key which is found. */
  readonly mechanism: Mechanism | undefined;
  readonly hash: OaepHash;
}

export interface SigningKeyChoice extends Pick<KeyChoice, 'label' | 'id'> {
  readonly type: 'rsa' | 'ec';
}

/** A label or ID matches other objects than one key pair. The session is still good. */
export class AmbiguousKeyError extends Error {}

/** A login was not attempted, because a wrong PIN would lock the token. */
export class FinalTryError extends Error {
  readonly call = 'C_Login';
  readonly code = 'CKF_USER_PIN_FINAL_TRY';

  constructor() {
    super(
      'one more wrong PIN would lock the token (CKF_USER_PIN_FINAL_TRY), so no PIN is tried: log in once with ' +
        "the HSM's tools to reset its counter. If it allows only one attempt, the server needs allow_final_pin_attempt",
    );
  }
}

/** A login was not attempted, because another process holds the `TokenLock`. */
export class LoginBusyError extends Error {
  constructor() {
    super('another node is logging in to the token: try again in a few seconds');
  }
}

/** The key needs a context-specific login, and the order lacks `mayLogIn`. The session is still good. */
export class LoginRequiredError extends Error {}

/** What the server wants of the process that has the library. */
export type Work =
  | { readonly kind: 'status' }
  | {
      readonly kind: 'login';
      /** Takes the `TokenLock`. */
      readonly isExclusive?: boolean;
    }
  | { readonly kind: 'public-key'; readonly key: SigningKeyChoice }
  | {
      readonly kind: 'generate';
      readonly key: SigningKeyChoice;
      readonly bits: number;
      /** Generates session objects with this name instead. */
      readonly temporary?: SigningKeyChoice;
    }
  | { readonly kind: 'destroy'; readonly key: SigningKeyChoice }
  | {
      readonly kind: 'sign';
      readonly key: SigningKeyChoice;
      readonly digest: Uint8Array;
      readonly scheme: SignatureScheme;
    }
  | { readonly kind: 'random'; readonly count: number }
  | {
      readonly kind: 'decrypt';
      /** As the ciphertext names it. */
      readonly key: KeyChoice;
      readonly bytes: Uint8Array;
      /** As the configuration has it. */
      readonly own: KeyChoice;
    }
  | {
      readonly kind: 'encrypt';
      readonly key: KeyChoice;
      readonly bytes: Uint8Array;
      /** RSA: the token encrypts, where otherwise its public key is read and used outside. */
      readonly inToken: boolean;
    };

export interface Order {
  readonly access: TokenAccess;
  readonly work: Work;
  /** Permits a context-specific login. */
  readonly mayLogIn?: boolean;
}

export interface Done {
  readonly bytes: Uint8Array;
  /** Of the key that encrypted. */
  readonly mechanism?: Mechanism;
  /** The result of `status`. */
  readonly token?: TokenStatus;
  /** A fault that does not prevent the library's use. */
  readonly warning?: string | undefined;
}

export interface Failed {
  readonly failure: string;
  /** See `AmbiguousKeyError`. */
  readonly isAmbiguous?: boolean;
  /** See `LoginRequiredError`. */
  readonly needsLogin?: boolean;
  /** See `FinalTryError` and `LoginBusyError`. */
  readonly isUnattempted?: boolean;
  /** The function of the library that refused, and its `CKR_…`. */
  readonly refusal?: { readonly call: string; readonly code: string };
}

export type Answer = Done | Failed;
