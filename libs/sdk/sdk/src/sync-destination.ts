import type { NodeIdentity } from './engine.ts';
import type { JsonObject } from './request.ts';

/** What an external store tells of a secret without its value. */
export interface RemoteSecret {
  /**
   * Changes with each new value, and when the secret is created again. Empty if it has no value. Disabling the value
   * appends ` disabled`.
   */
  readonly version: string;
  /** The `owner` of the last `put`, from its tag. */
  readonly owner?: string | undefined;
  /** Set by stores without tags, where nothing else identifies a secret. In milliseconds since 1970. */
  readonly createdMs?: number | undefined;
  /** It is deleted, but can be recovered, and its name is reserved. */
  readonly isDeleted?: boolean | undefined;
}

export interface WrittenSecret extends RemoteSecret {
  /** Why the store rejected a step after the write, such as replication. Retries would only pile up versions. */
  readonly incomplete?: string | undefined;
  /** Set if `version` is an estimate: a later read shows one of these. A leading `*` stands for any text. */
  readonly possibleVersions?: readonly string[] | undefined;
}

/** A write whose response did not arrive. Times are in milliseconds since 1970. */
export interface UncertainWrite {
  readonly id: string;
  readonly fromMs: number;
  readonly toMs: number;
}

/** What sync has recorded of the versions of a copy. */
export interface CopyHistory {
  readonly owner: string;
  /** When the association was created, in milliseconds since 1970. */
  readonly sinceMs: number;
  /** The latest versions that sync wrote, oldest first. */
  readonly versions: readonly string[];
  readonly uncertainWrites: readonly UncertainWrite[];
  /** How many versions sync wrote, if it has counted since it created the secret. */
  readonly writeCount: number | undefined;
  /** Undefined if that was not recorded. */
  readonly isAdopted: boolean | undefined;
  /** Sync has overwritten someone else's change. */
  readonly wasEdited: boolean;
}

export interface SecretWrite {
  readonly value: string;
  /** Up to 63 lower-case letters, digits and `-`. A store with tags never holds the value without it. */
  readonly owner: string;
  readonly tags: Readonly<Record<string, string>>;
  /** Keys of tags to remove. All others stay. */
  readonly removedTags: readonly string[];
  /** A UUID, for stores whose clients name the new version. */
  readonly id?: string | undefined;
  readonly history?: CopyHistory | undefined;
}

/**
 * A client of an external secret store. It decides nothing about ownership. Its methods throw a RequestError that
 * names the remedy, and quotes no value or credential:
 *
 * - `bad-request`: the store or the network rules rejected the request. `put` has not written the value.
 * - `quota-exceeded`: a rate limit, with `retryAfterSeconds` if the store named it. `put` has not written the value.
 * - `outside-failed`: the outcome is unknown.
 *
 * Reads may show an earlier state.
 */
export interface SecretStore {
  /** @returns undefined only if the store is accessible and has no such secret */
  describe(name: string, signal: AbortSignal): Promise<RemoteSecret | undefined>;
  /**
   * Recovers a deleted secret first.
   *
   * @param existing the result of `describe`. If undefined, a store that can do so refuses to overwrite
   */
  put(
    name: string,
    write: SecretWrite,
    existing: RemoteSecret | undefined,
    signal: AbortSignal,
  ): Promise<WrittenSecret>;
  /** Recoverably where the store allows it. Succeeds if the secret is gone already. */
  remove(name: string, signal: AbortSignal): Promise<void>;
  /** Repeats the steps of `put` that follow the write of the value. */
  finish?(name: string, write: SecretWrite, version: string, signal: AbortSignal): Promise<void>;
  /** Whether that write made the current version. */
  isResultOf?(name: string, version: string, write: UncertainWrite, signal: AbortSignal): Promise<boolean>;
  /** Whether `remove` could destroy a version that sync did not write. Stores without versions omit it. */
  isShared?(name: string, version: string, history: CopyHistory, signal: AbortSignal): Promise<boolean>;
  /** Makes the versions that sync wrote unreadable, the current one last. Omitted if the store cannot. */
  disable?(name: string, version: string, history: CopyHistory, signal: AbortSignal): Promise<void>;
  close(): void;
}

/** What a client may use besides its settings. */
export interface StoreAccess {
  /** CIDR blocks of the private addresses that it may call. */
  readonly allowedAddresses: readonly string[];
  /** Undefined: any port. */
  readonly allowedPorts: readonly number[] | undefined;
  readonly nodeIdentity: NodeIdentity;
  /** Whether the user's `az login` or gcloud login may be used. Only the CLI sets it. */
  readonly allowsCliLogin?: boolean;
  /** Signs a token for workload identity federation. Set if the destination has `identity_token_audience`. */
  readonly identityToken?: (() => Promise<string>) | undefined;
  /** Set if the destination has `app_name`. */
  readonly app?: { readonly id: number; readonly privateKey: string } | undefined;
}

/** A type of sync destination. `S` holds the fields of its path that are set. */
export interface SyncDestinationType<S = JsonObject> {
  /** The least pause after a rate limit that does not say when it ends. Default: 1. */
  readonly rateLimitSeconds?: number;
  /**
   * The name under which the store keeps a secret. Names that the store treats as one get the same result.
   *
   * @throws RequestError `bad-request` if no valid name results
   */
  normalizeName(name: string): string;
  /** @throws RequestError `bad-request` if the store cannot hold the value, for example because of its size */
  checkValue(value: string): void;
  /** Sends nothing yet. @throws RequestError `bad-request` that names an invalid or missing field */
  connect(settings: S, access: StoreAccess): SecretStore;
}
