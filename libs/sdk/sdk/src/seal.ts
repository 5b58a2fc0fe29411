import type { Log } from '@coffer/kernel';
import type { MountMeter } from './engine.ts';

/** A key as a key service encrypted it. */
export interface WrappedBytes {
  /**
   * Which key encrypted it, with its version where there are some: with another one than the service uses now, it is
   * encrypted anew. Only a hash of it is stored.
   */
  readonly keyId: string;
  /** Kept in the clear, beside the data: all that `decrypt` needs. */
  readonly ciphertext: Uint8Array;
}

/** A key service that answered, and refused. */
export class KeyRefusal extends Error {
  /** The service's own words, where strangers may hear them: they name no key, path or account. */
  readonly reason: string | undefined;

  constructor(message: string, reason: string | undefined) {
    super(message);
    this.name = 'KeyRefusal';
    this.reason = reason;
  }
}

/** What guards the key of a seal in the place of people: a service outside, or a key of the operator. */
export interface KeyService {
  /** @throws Error whose message names no secret; it is logged, and told to who operates the server */
  encrypt(plaintext: Uint8Array, signal: AbortSignal): Promise<WrappedBytes>;
  /** Also what a former key or version encrypted. @throws Error as `encrypt` */
  decrypt(ciphertext: Uint8Array, signal: AbortSignal): Promise<Uint8Array>;
  /** Random bytes of its own; left out where it has none to give. @throws Error as `encrypt` */
  random?(count: number, signal: AbortSignal): Promise<Uint8Array>;
  /** Ends connections and timers. */
  close(): void;
}

/** The stanza of one seal, `seal "…" { … }`, and the server's environment. Names that nobody asked for are refused. */
export interface SealOptions {
  /** Undefined where it is not set, or ''. */
  text(name: string): string | undefined;
  /** The same, but `environment` of these variables goes first where one is set: nodes that share a file may differ. */
  overridable(name: string, ...variables: readonly string[]): string | undefined;
  /**
   * Of the stanza, else of the first of some environment variables; false where none is set.
   *
   * @throws Error that says where it stands, for what is neither true nor false
   */
  bool(name: string, ...environment: readonly string[]): boolean;
  /**
   * The first of some environment variables that is set and not ''. Of a seal with a name of its own, a variable whose
   * name ends with `_` and that one goes first, so that two seals of a type can differ.
   */
  environment(...names: readonly string[]): string | undefined;
  /** Tells the operator of something that is allowed and dangerous: in the log of each start, and by `-test`. */
  caution(text: string): void;
  /** An error that says where the option stands, or the stanza that lacks it. @param text `region: expected …` */
  refuse(name: string, text: string): Error;
}

/** Where a provider reports faults that it recovers from. */
export interface KeyTelemetry {
  readonly log: Log;
  readonly meter: MountMeter;
}

/** Makes the service when it is first needed: its code is loaded then. */
export type OpenKeyService = (telemetry?: KeyTelemetry) => Promise<KeyService>;

/** A kind of seal that unseals by itself. Its services pass `describeKeyService` of `@coffer/testing`. */
export interface SealType {
  /** As in `seal "…"`. */
  readonly type: string;
  /** Whether its services have `random`. */
  readonly givesRandom?: true;
  /** Reads a stanza and asks nobody: a mistake in it ends the start of the server. @throws what `refuse` makes */
  read(options: SealOptions): OpenKeyService;
}
