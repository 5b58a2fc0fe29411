/** The mechanisms that notice a changed ciphertext by themselves. */
export type Mechanism = 'AES_GCM' | 'RSA_PKCS_OAEP';

/** Of each hash for OAEP: its `CKM_…` and its `CKG_MGF1_…`. */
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

/** What the server wants of the process that has the library. */
export type Work =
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
}

export interface Done {
  readonly bytes: Uint8Array;
  /** Of the key that encrypted. */
  readonly mechanism?: Mechanism;
}

export interface Failed {
  readonly failure: string;
  /** The function of the library that refused, and its `CKR_…`. */
  readonly refusal?: { readonly call: string; readonly code: string };
}

export type Answer = Done | Failed;
