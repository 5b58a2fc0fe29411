import type { MaybePromise } from '@coffer/kernel';
import type { RequestContext } from '../context.ts';
import type { DelegatedLogin, DelegationContext } from '../delegated-login.ts';
import type { IssuedCredential } from './issued-credential.ts';
import type { SystemView } from '../engine.ts';
import type { Fields, FieldValues } from '../fields/field.ts';
import type { Operation, Request } from '../request.ts';
import type { Response } from '../response.ts';
import type { AnyData, ResponseDeclaration, ResponseWith } from '../responses/returns.ts';
import type { ReadableView } from '../storage-view.ts';
import type { Removal, RemovalContext } from './removal.ts';
import type { ServerTraits } from './server-traits.ts';
import type { WriteEffect } from './write-effect.ts';
import type { Previewer, TokenPreview, WriteReview } from './write-preview.ts';
import type { RequestWork } from '../work/work-kind.ts';
import type { OtherPath, OtherPaths, PathLookup } from './other-paths.ts';

export type Handler<E, F extends Fields> = (
  engine: E,
  fields: FieldValues<F>,
  context: RequestContext,
) => MaybePromise<Response | undefined>;

/** A request of Vault's audit log, which hashes most values. See `OperationDeclaration.checkLogged`. */
export interface LoggedRequest {
  /** All parameters, with a made-up text for each hidden value. It is only for checks of their names. */
  readonly data: Request['data'];
  /** The fields that were sent with a hidden value. The typed fields lack them. */
  readonly hidden: ReadonlySet<string>;
  /** Undefined if the mount exists only in the log. */
  readonly view: ReadableView | undefined;
  /** For the server's settings. A mount that exists only in the log has that of `sys/`. */
  readonly system: SystemView;
}

/** One operation on a path. */
export interface OperationDeclaration<E, F extends Fields> {
  /** One line, for help and OpenAPI. */
  readonly summary: string;
  readonly description?: string;
  /** What it returns on success (`returns`). It types the handler, and appears in OpenAPI. */
  readonly response?: ResponseDeclaration<AnyData>;
  readonly handler: Handler<E, F>;
  /**
   * What a destructive operation takes away; undefined for nothing. Its dry runs, warnings and reviews then name what
   * depends on that. It runs before the handler, and on any node. Not for external plugins.
   */
  readonly removes?: (engine: E, fields: FieldValues<F>, context: RemovalContext) => MaybePromise<Removal | undefined>;
  /**
   * Where it runs. `active`: forwarded by a standby; the default of all that may write. `any`: served by any node after
   * the read barrier; the default of read, list and scan. `local`: about this very node (seal status, metrics).
   */
  readonly runs?: 'active' | 'any' | 'local';
  /**
   * Gives an ETag to a read that runs on the active node. A conditional write calls this in its transaction. It has no
   * effects, and returns the read's data in the same order, apart from `volatile` properties. `true`: the read's own
   * handler does that.
   */
  readonly comparedBy?: true | Handler<E, F>;
  /**
   * For a write to objects that have other paths in the same mount: those paths. `X-Coffer-If-Match` then lists the
   * ETags of their reads, in this order. Not for external plugins.
   */
  readonly comparedPaths?: (fields: FieldValues<F>) => readonly string[];
  /** Overrides the `effect` of the path. Only this applies to a read, or where `runs` is not `active`. */
  readonly effect?: WriteEffect;
  /**
   * The handler usually writes, and has no effect but by its view. On a busy cluster it may then run before the node
   * has made sure that it leads: its commit shows that, which saves an exchange with the other nodes. The client gets
   * no answer before it is shown.
   */
  readonly onlyStores?: true;
  /**
   * Of a write that replaces its object: Vault's fields that restrict something, and get their default if omitted.
   * The response warns of those that the path's `read` then shows changed. Ignored in an external plugin. Fields that
   * Vault lacks are never reset: see `keptSettings`.
   */
  readonly resetsLimits?: readonly string[];
  /** Any unknown parameter is rejected: always, or if this boolean field is true. */
  readonly rejectsUnknown?: true | string;
  /**
   * For the evaluation of Vault's audit log, where the handler is stricter than Vault: it calls the handler's own
   * checks, and so throws the same `RequestError`. It has no effects, and runs on any node. It returns what to check by
   * hand, if the log cannot tell whether the client would be stopped. Ignored in an external plugin.
   */
  readonly checkLogged?: (fields: FieldValues<F>, request: LoggedRequest) => MaybePromise<string | undefined>;
  /** Statuses for OpenAPI, where `response` cannot describe them. It does not type the handler. */
  readonly responses?: Readonly<Record<number, { readonly description: string; readonly fields?: Fields }>>;
}

/** An operation whose handler must return the data that `response` declares. */
export interface TypedOperation<E, F extends Fields, D = AnyData> extends Omit<
  OperationDeclaration<E, F>,
  'response' | 'handler'
> {
  readonly response?: ResponseDeclaration<D>;
  readonly handler: (
    engine: E,
    fields: FieldValues<F>,
    context: RequestContext,
  ) => MaybePromise<ResponseWith<NoInfer<D>> | undefined>;
}

/** What is special about a path of an engine. The core's own paths have further traits. */
export interface PathTraits extends ServerTraits {
  /** The effect of its writes. The server treats all writes of an external plugin as the default. */
  readonly effect?: WriteEffect;
  /**
   * Served in a locked namespace to a token from above the lock: all requests, or those that the function accepts. Only
   * for what grants no access and returns no secret.
   */
  readonly whileLocked?: boolean | ((request: Pick<Request, 'operation' | 'data'>) => boolean);
  /** No token is looked for. */
  readonly unauthenticated?: boolean;
  /** Beside `unauthenticated`: the largest body in bytes, for a credential that can exceed the usual 64 KiB. */
  readonly bodyBytesMax?: number;
  /** The policy must grant `sudo` besides. `true`: for all operations. */
  readonly sudo?: boolean | readonly Operation[];
  /**
   * Its handlers look at `Connection.clientCertificates`: listeners ask clients for certificates while such a path is
   * mounted.
   */
  readonly clientCertificates?: boolean;
  /** A login: `Response.login` is expected, and failures are delayed and counted alike. */
  readonly login?: boolean;
  /**
   * For protocols whose clients know no tokens: the login that a request without one stands for. The request is then
   * judged by the token of that login, which has to be a batch token. Asked before anybody is known.
   *
   * @param captures the parts of the path, by parameter name
   * @returns undefined for none: the request is refused as any other without a token
   * @throws RequestError to refuse it otherwise
   */
  readonly delegatedLogin?: (
    view: ReadableView,
    captures: Readonly<Record<string, string>>,
    request: Request,
    context: DelegationContext,
  ) => MaybePromise<DelegatedLogin | undefined>;
  /** The body of writes is not parsed, whatever its type: `Request.rawBody`. The listener's limit of size holds. */
  readonly rawBody?: boolean;
  /**
   * The body of writes is neither parsed nor collected: `Request.bodyStream`. It is exempt from the listener's limit of
   * size, so the handler has one of its own.
   */
  readonly streamedBody?: boolean;
  /**
   * Headers that its handlers read, besides those that the mount lets through. In lower case. Never the client's token.
   */
  readonly headers?: readonly string[];
  /**
   * Headers without which clients of the path's protocol cannot work (`replay-nonce` of ACME): they go out whether the
   * mount is tuned to let them or not. In lower case.
   */
  readonly answerHeaders?: readonly string[];
  /** For a path that signs with a key, or exports one: decides whether a pause rejects it or adds a warning. */
  readonly work?: RequestWork;
  /**
   * For a login that a performance secondary may try itself, if its operator opts in. The handler changes nothing in
   * other systems, may run again on the primary, and takes no credential that can be guessed: failures are not stored.
   */
  readonly localLogin?: boolean;
  /** The answer is never wrapped. */
  readonly neverWrapped?: boolean;
  /** Fields whose names are not declared reach the handler in `context.request.data` (KV version 1, cubbyhole). */
  readonly arbitraryFields?: boolean;
  /**
   * Some requests have further fields, which the handler takes from `context.request.data`. Of those that it
   * ignores, it rejects the protections (`rejectUnknownProtections`), and warns of the rest (`unknownParameters`).
   * Unlike with `arbitraryFields`, policies know the declared fields.
   */
  readonly moreFields?: boolean;
  /** Request fields that the audit log may show in clear. */
  readonly auditPublicFields?: readonly string[];
  /** No mount can be tuned so that the audit log shows its answer in clear: key shares, answers of other mounts. */
  readonly secretAnswer?: boolean;
  /**
   * The credential that the path returns, for incident response. `lease`: revoking its lease makes it useless. Without
   * this, a report lists a leaked token's requests to the path as needing review.
   */
  readonly issues?: IssuedCredential | 'lease';
  /** Served, but left out of OpenAPI and of the paths that the help of a mount lists. */
  readonly hidden?: boolean;
}

/** `help` comes from the declarations, and `create` is an `update` to them. */
export type DeclaredOperation = Exclude<Operation, 'help' | 'create'>;

export type OperationTable<E, F extends Fields> = {
  readonly [O in DeclaredOperation]?: OperationDeclaration<E, F>;
};

/**
 * An operation on another path of the same mount. `create` means `update` where that path has no `exists`. Policies see
 * `parameters` beside those of the request: what that path takes under another name.
 */
export type OrdinaryAccess = readonly [operation: Operation, path: string, parameters?: Request['data']];

type Reader<E, F extends Fields, T> = (engine: E, fields: FieldValues<F>, context: RequestContext) => MaybePromise<T>;

export interface PathSpec<E, F extends Fields> extends OperationTable<E, F>, PathTraits {
  readonly fields: F;
  readonly help: { readonly synopsis: string; readonly description?: string };
  /**
   * Whether what an `update` would write exists: tells `create` from `update` for policies, without running the
   * handler. A path without it is always `update` for policies that grant either. Runs before authorization: reads
   * only.
   */
  readonly exists?: (engine: E, fields: FieldValues<F>, context: RequestContext) => MaybePromise<boolean>;
  /**
   * Reads the stored object that a write changes, without effects: a write that waited for approval fails if that has
   * changed. Default: `exists`, or else a `read` that runs on any node. `false`: the write is an action.
   */
  readonly target?: false | ((engine: E, fields: FieldValues<F>, context: RequestContext) => unknown);
  /**
   * As `target`, for all that decides what a write does, such as the role of a credential. Every entry that it reads
   * counts. It may return a list of ACL policies that count too, or an ID that must stay the same.
   * Ignored in an external plugin.
   */
  readonly dependsOn?: Reader<E, F, readonly string[] | string | boolean | undefined>;
  /** For approvers, where the fields and this path's `read` do not describe a write. Ignored in an external plugin. */
  readonly review?: Reader<E, F, WriteReview | undefined>;
  /**
   * For the token store: the token that a write would create for its sender. Approvers see it, and the write fails if
   * it would later create more. What it stores is discarded. Ignored in an external plugin.
   */
  readonly previewToken?: Reader<E, F, TokenPreview>;
  /**
   * Describes a write, patch or delete of a secret to its approvers, who otherwise see its non-secret fields. The
   * path's `target` must read nothing but that secret.
   */
  readonly preview?: Previewer<FieldValues<F>>;
  /**
   * For a second route to an object, such as `import/…`: the ordinary requests that have the same effect. The caller's
   * policies must allow each of them too, so that the object's rules cannot be bypassed.
   */
  readonly actsAs?: (fields: FieldValues<F>, operation: Operation) => readonly OrdinaryAccess[];
  /**
   * The other paths to the same object. Their restrictions hold for this route too, so that a wide grant is no way
   * around a rule for one of them. It is called for each decision, so it must be cheap.
   */
  readonly otherPaths?: OtherPaths;
  /** As `otherPaths`, where only storage knows them: an object's ID and its name. It runs before authorization. */
  readonly storedPaths?: (fields: FieldValues<F>, lookup: PathLookup, engine: E) => Promise<readonly OtherPath[]>;
}

/**
 * A declared path. Segments: literal (`config`), `:name` (one segment, not empty), `:name?` (may be missing, last),
 * `:path*` (all that is left, may be empty, may hold slashes), `:path+` (the same, not empty); literals may follow a
 * rest (`:path+/tune`). A trailing slash of a request is dropped before matching, but kept in the value of a `*` or `+`
 * parameter. Literals beat parameters, parameters beat rests, whatever the order of declaration.
 */
export interface PathDeclaration<E = never> extends PathTraits {
  readonly pattern: string;
  readonly fields: Fields;
  readonly help: { readonly synopsis: string; readonly description?: string };
  readonly operations: Readonly<Partial<Record<Operation, OperationDeclaration<E, Fields>>>>;
  readonly exists?: (engine: E, fields: FieldValues<Fields>, context: RequestContext) => MaybePromise<boolean>;
  readonly target?: false | ((engine: E, fields: FieldValues<Fields>, context: RequestContext) => unknown);
  readonly dependsOn?: Reader<E, Fields, readonly string[] | string | boolean | undefined>;
  readonly review?: Reader<E, Fields, WriteReview | undefined>;
  readonly previewToken?: Reader<E, Fields, TokenPreview>;
  readonly preview?: Previewer<FieldValues<Fields>>;
  readonly actsAs?: (fields: FieldValues<Fields>, operation: Operation) => readonly OrdinaryAccess[];
  readonly otherPaths?: OtherPaths;
  readonly storedPaths?: (fields: FieldValues<Fields>, lookup: PathLookup, engine: E) => Promise<readonly OtherPath[]>;
}
