import type { MaybePromise } from '@coffer/kernel';
import type { RequestContext } from './context.ts';
import type { EngineType } from './engine.ts';
import type { LoginGrant } from './login-grant.ts';
import type { ImportedLogin, LoginRenewal, LoginToRenew } from './login.ts';
import type { ReadableView } from './storage-view.ts';

/** A type of auth method: an engine with a path that declares `login`, and what the core asks about its logins. */
export interface AuthMethodType<E = unknown> extends EngineType<E> {
  /**
   * Decides whether and how a login is renewed. Undefined leaves a token unchanged, and rejects a login that has no
   * token yet.
   *
   * @throws RequestError to reject the renewal
   */
  renewLogin?(engine: E, auth: LoginToRenew, context: RequestContext): MaybePromise<LoginRenewal | undefined>;
  /** `renewLogin` calls no other service, so it may run before leadership is confirmed. See `onlyStores`. */
  readonly renewsLocally?: true;
  /**
   * Completes `LoginAuth.internal` of a token that is imported from another server, for example by encrypting a
   * password. Without this method, it is stored as it was sent.
   *
   * @throws RequestError to reject the token
   */
  importLogin?(engine: E, internal: ImportedLogin, view: ReadableView): MaybePromise<ImportedLogin>;
  /**
   * Yields all users, roles and groups, from storage alone. Without it, as in an external plugin, the access review
   * reports the mount's logins as unknown.
   *
   * @param path of a request within the mount: only the grant that it writes or deletes, if any
   */
  loginGrants?(engine: E, view: ReadableView, path?: string): AsyncIterable<LoginGrant>;
  /** If aliases are not named as operators know a client: the key of the alias metadata that has that name. */
  readonly clientNameKey?: string;
  /** Enables user lockout. It returns the alias name that a login would have, without checking the login. */
  loginAlias?(
    engine: E,
    data: Readonly<Record<string, unknown>>,
    relativePath: string,
    view: ReadableView,
  ): MaybePromise<string | undefined>;
  /**
   * If a name has several spellings: the one that logins give as `alias.name`. An entity is found by exactly that.
   * Without this method, an email address matches in any case, and each spelling of another name is a name of its own.
   */
  aliasName?(name: string): string;
  /**
   * Returns the role that a login with these fields would use, if any, without logging in. Quotas of roles ask before
   * the client is known, so the fields may hold anything.
   */
  loginRole?(
    engine: E,
    data: Readonly<Record<string, unknown>>,
    relativePath: string,
    view: ReadableView,
  ): MaybePromise<string | undefined>;
}
