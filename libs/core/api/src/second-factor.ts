import type { MaybePromise } from '@coffer/kernel';
import type { LoginAuth, NamespaceRef, Request, RequestContext } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import type { LoginOrigin } from './tokens.ts';

/** A login whose credentials were right. */
export interface ProvenLogin {
  readonly login: LoginAuth;
  readonly mount: LoginMount;
  readonly from: LoginOrigin;
  /** '' where the auth method names nobody. */
  readonly entityId: string;
}

/** The auth method of a login. */
export interface LoginMount {
  readonly accessor: string;
  /** Ends with `/`; without `auth/`. */
  readonly path: string;
  readonly namespace: NamespaceRef;
}

/** The request that shows a second factor. It is the same object in each run of its transaction. */
export type FactorRequest = Pick<Request, 'connection' | 'signal'>;

/** What a client shows besides its credentials. */
export interface ShownFactors {
  /** Codes by the id or name of a method; none for a method that takes no code. */
  readonly codes: ReadonlyMap<string, readonly string[]>;
  readonly request: FactorRequest;
  /** When the request came: a passcode does not expire while the user responds to a push notification. */
  readonly sentMs: number;
  /** The login that had to wait for them (`SecondFactorDemand.requestId`); undefined where they came with it. */
  readonly waitingId?: string;
}

/** One of the methods by which a client may satisfy a rule. */
export interface OfferedMethod {
  readonly id: string;
  readonly type: string;
  readonly name: string;
  readonly usesPasscode: boolean;
  /** The client has no key yet, and may get one now. */
  readonly mayEnrol: boolean;
}

/** What a login has to show before it gets a token: a method of each rule. */
export interface SecondFactorDemand {
  /** Of the login, which waits. */
  readonly requestId: string;
  readonly rules: readonly { readonly name: string; readonly any: readonly OfferedMethod[] }[];
}

/** Second factors of logins. */
export interface SecondFactor {
  /**
   * Looks whether a login has shown all that it must, in the transaction that makes its token.
   *
   * @param warn hears of what was shown in vain
   * @returns what it has yet to show; undefined where it may have its token
   * @throws RequestError `permission-denied` where it showed something wrong; `MustWait` to ask an MFA provider
   */
  judge(
    tx: Transaction,
    proven: ProvenLogin,
    warn: (text: string) => void,
  ): MaybePromise<SecondFactorDemand | undefined>;
  /** The groups whose members need a second factor to log in to a namespace. */
  enforcedGroupIds(namespace: NamespaceRef): MaybePromise<readonly string[]>;
  /** Ids of the methods of which an entity has a key. @param ids also of those that were merged into it */
  enrolledMethods(tx: Transaction, namespace: NamespaceRef, ids: readonly string[]): MaybePromise<readonly string[]>;
  /** A merge can replace the caller's own secrets. @throws RequestError `permission-denied` without their passcodes */
  authorizeMerge(context: RequestContext, entityIds: readonly string[]): MaybePromise<void>;
  /** Removes the keys of an entity that is gone. @param ids also of those that were merged into it */
  forget(tx: Transaction, namespaceId: string, ids: readonly string[]): MaybePromise<void>;
}
