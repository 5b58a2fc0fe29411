import {
  Secret,
  clientName,
  decodeUtf8,
  equalInConstantTime,
  parseExactJson,
  withEndSlash,
  withoutEndSlashes,
} from '@coffer/kernel';
import type { Clock, MaybePromise } from '@coffer/kernel';
import { RequestError, badRequest } from '@coffer/sdk';
import type { NamespaceRef, Request, Response, WrapInfo } from '@coffer/sdk';
import { isApproved, reasonOf, writerOf } from '@coffer/core-authorizer';
import { encodeJson, placeOfId } from '@coffer/core-records';
import { EMPTY } from '@coffer/core-scheduler';
import type {
  Authorizer,
  HeldRequest,
  Route,
  TokenBelongings,
  TokenEntry,
  TokenStore,
  TokenTaker,
  Wrapping,
  WrappingImport,
  WrappingOrigin,
} from '@coffer/core-api';
import type { Transaction } from '@coffer/storage';
import { summarizeChange } from './change-summary.ts';
import { holdingSeconds } from './holding-time.ts';
import type { RequestHistory } from './request-history.ts';
import type { Outcome } from './request-record.ts';
import { requesterOf, validApprovals } from './valid-approvals.ts';
import type { ApprovalDeps } from './valid-approvals.ts';
import { chargeKey, chargeWrapped } from './wrapped-charge.ts';
import type { WrappedCharge } from './wrapped-charge.ts';
import { isJwt, packToken, unpackToken } from './wrapping-jwt.ts';

export interface WrappingServiceDeps extends ApprovalDeps {
  readonly tokens: TokenTaker & Pick<TokenStore, 'spendUse'>;
  readonly authorizer: Pick<Authorizer, 'authenticate' | 'authorize' | 'requireOpen' | 'resolve'>;
  readonly clock: Clock;
  readonly history: RequestHistory;
  /**
   * How long a wrapping token lives at most, whatever is asked for: nothing else ends it before its answer is taken.
   */
  readonly ttlSecondsMax: number;
  /** Of this node, for tokens that say where they are good. */
  readonly apiAddress: string;
}

/** The one policy of a wrapping token. */
export const WRAPPING_POLICY = 'response-wrapping';
/** The same of one that stands for a request. */
const HOLDING_POLICY = 'control-group';

export const NOT_PENDING = 'invalid accessor: expected the accessor of a pending control group request';

const invalid = (): RequestError => badRequest('wrapping token is not valid or does not exist');

export const WRAPPED = 'sys/wrapping/response/';
const wrappedKey = (saltedId: string): string => placeOfId(saltedId) + WRAPPED + saltedId;

/** An answer as kept, with what `lookup` tells of it. */
export interface WrappedResponse {
  readonly response: Response;
  readonly createdMs: number;
  readonly creationPath: string;
  readonly ttlSeconds: number;
  readonly wrappedAccessor?: string;
  /** In the place of an answer: the request that is still to be done. */
  readonly held?: HeldRequest;
  readonly charge?: WrappedCharge | undefined;
}

/** A wrapping token, as a transaction has read it. */
export interface FoundWrapping {
  readonly wrapped: WrappedResponse;
  readonly entry: TokenEntry;
}

/** A `WrappedResponse` that stands for a request. */
export type WrappedRequest = WrappedResponse & { readonly held: HeldRequest };

/** Numbers stay as they were sent. */
export const parseWrapped = (bytes: Uint8Array): WrappedResponse =>
  parseExactJson(decodeUtf8(bytes)) as WrappedResponse;

function deleteWrapped(tx: Transaction, saltedId: string, wrapped: WrappedResponse | undefined): void {
  tx.delete(wrappedKey(saltedId));
  if (wrapped?.charge) tx.delete(chargeKey(saltedId, wrapped.charge));
}

/** A folder has a slash at its end, however it was asked for. */
const creationPathOf = ({ operation, path }: Request): string =>
  operation === 'list' || operation === 'scan' ? withEndSlash(path) : path;

/** Raw bytes, as `raw` answers may have them, are no JSON. */
function refuseRaw(response: Response): void {
  if (response.raw) throw badRequest('this type of response cannot be wrapped');
}

/**
 * A token that was sent, but empty, is not the same as none: a variable of a script was not set.
 *
 * @throws RequestError
 */
export function refuseEmptyToken({ data }: Request): void {
  if (data['token'] === '')
    throw new RequestError('permission-denied', 'error validating wrapping token: empty token in request body');
}

/** Keeps answers under the salted ids of their wrapping tokens; they go with the token. */
export class WrappingService implements Wrapping, WrappingImport, TokenBelongings {
  readonly #deps: WrappingServiceDeps;
  /** A response that is wrapped again stays in its namespace, and so under its tenant quota. */
  readonly #takenFrom = new WeakMap<Transaction, NamespaceRef>();

  constructor(deps: WrappingServiceDeps) {
    this.#deps = deps;
  }

  get history(): RequestHistory {
    return this.#deps.history;
  }

  wrap(
    tx: Transaction,
    response: Response,
    request: Request,
    wantedTtlSeconds: number,
    wrappedAccessor: string | undefined,
  ): MaybePromise<WrapInfo> {
    const wrapped = {
      response,
      createdMs: this.#deps.clock.nowMs(),
      creationPath: creationPathOf(request),
      ttlSeconds: Math.min(wantedTtlSeconds, this.#deps.ttlSecondsMax),
      ...(wrappedAccessor === undefined ? {} : { wrappedAccessor }),
    };
    const caller = writerOf(tx)?.token;
    if (!caller?.temporaryGroupId) return this.#store(tx, request, wrapped);
    return this.#storeAsChild(tx, request, wrapped, caller.saltedId);
  }

  /**
   * Looks a wrapping token up, without spending it. It works in any namespace, so the limits of its own are checked
   * here: a listener's `chroot_namespace`, and a lock.
   *
   * @throws RequestError `bad-request` for an unknown token, and for one out of reach; `locked`
   */
  async find(tx: Transaction, token: Secret<string>, { connection, path }: Request): Promise<FoundWrapping> {
    const found = await this.#find(tx, token);
    const { namespace } = found.entry;
    if (!namespace.path.startsWith(connection.chrootNamespace ?? '')) throw invalid();
    await this.#deps.authorizer.requireOpen({ namespace, path });
    return found;
  }

  /**
   * A wrapped answer may be taken by who has the wrapping token as its own, and by those whose rules grant the path.
   *
   * @param sent in the body; '' where the caller's own token is meant
   * @throws RequestError `permission-denied`, `missing-token`, `invalid-token`
   */
  async mayTake(tx: Transaction, sent: string, request: Request): Promise<FoundWrapping> {
    refuseEmptyToken(request);
    const { tokens, authorizer } = this.#deps;
    const own = request.token;
    if (sent === '') {
      if (!own) throw new RequestError('missing-token', 'error validating wrapping token: token is empty');
      return this.find(tx, own, request);
    }
    // The holder of a wrapping token may learn that it is good (see lookup), so it is looked at before the caller's
    // rights.
    const found = await this.find(tx, new Secret(sent), request);
    if (!own) throw new RequestError('missing-token');
    if (equalInConstantTime(own.reveal(), sent)) return found;
    const token = await authorizer.authenticate({ request }, tx);
    // As in Vault, by the policies of the caller's own namespace, wherever the response was wrapped. That may be above
    // the listener's chroot, within which `find` has kept the wrapping token.
    const connection = { ...request.connection, chrootNamespace: '' };
    await authorizer.authorize(
      { request: { ...request, connection }, token },
      { ...request, namespace: token.namespace },
      tx,
    );
    // The path is open to wrapping tokens that are spent already, so the pipeline counts no use here.
    const { allowed } = await tokens.spendUse(tx, token);
    if (!allowed) throw new RequestError('invalid-token');
    return found;
  }

  /**
   * Takes the answer out, or the request that it stands for: of all who try, one gets it.
   *
   * @throws RequestError `bad-request`; also for a request that is not approved yet, which stays
   */
  async unwrap(tx: Transaction, found: FoundWrapping): Promise<Response | HeldRequest> {
    const { held, response } = found.wrapped;
    const { accessor } = found.entry;
    const released = held && { ...held, accessor, authorizations: await validApprovals(this.#deps, held) };
    if (released && !isApproved(released.controlGroup, released.authorizations))
      throw badRequest('request needs further approval');
    this.#take(tx, found);
    if (released) await this.history.close(tx, { ...found.wrapped, held: released, accessor }, { status: 'started' });
    return released ?? response;
  }

  finish(accessor: string, error: string | undefined, isOutdated?: boolean): Promise<void> {
    return this.history.finish(accessor, error, isOutdated);
  }

  /** Deletes a held request without running it, and revokes its wrapping token. */
  async discard(
    tx: Transaction,
    found: FoundWrapping & { readonly wrapped: WrappedRequest },
    outcome: Outcome,
  ): Promise<void> {
    this.#take(tx, found);
    await this.history.close(tx, { ...found.wrapped, accessor: found.entry.accessor }, outcome);
  }

  async responseOf(tx: Transaction, spent: TokenEntry): Promise<Response | undefined> {
    const wrapped = await tx.getParsed(wrappedKey(spent.saltedId), parseWrapped);
    return wrapped?.held ? undefined : wrapped?.response;
  }

  async originOf(reader: Pick<Transaction, 'getParsed'>, saltedId: string): Promise<WrappingOrigin | undefined> {
    const wrapped = await reader.getParsed(wrappedKey(saltedId), parseWrapped);
    if (!wrapped) return undefined;
    const { creationPath: path, held, charge } = wrapped;
    return { path, held, saltedTokenId: held?.saltedTokenId ?? charge?.owner, entityId: (held ?? charge)?.entityId };
  }

  async hold(tx: Transaction, held: HeldRequest, request: Request, route?: Route): Promise<WrapInfo> {
    const ttlSeconds = Math.min(
      await holdingSeconds(tx, held.controlGroup, request.namespace),
      this.#deps.ttlSecondsMax,
    );
    const sender = await this.#deps.tokens.inTransaction(tx, held.saltedTokenId);
    const whole = {
      ...held,
      summary: route && (await summarizeChange(tx, route, held, this.#deps.clock.nowMs())),
      reason: reasonOf(request) || held.reason,
      ...(sender && { clientName: clientName(sender, held.namespace) }),
      ...(sender?.laterMakerIds && { laterMakerIds: sender.laterMakerIds }),
    };
    const info = await this.#store(tx, request, {
      response: {},
      held: { ...whole, logins: [...(await requesterOf(this.#deps, whole))] },
      createdMs: this.#deps.clock.nowMs(),
      creationPath: creationPathOf(request),
      ttlSeconds,
    });
    await this.history.announce(tx, 'request', { accessor: info.accessor, held: whole }, { status: 'pending' });
    return info;
  }

  /** The request that a token stands for, and where it is kept. @throws RequestError `bad-request`, `locked` */
  async heldBy(
    tx: Transaction,
    entry: TokenEntry | undefined,
  ): Promise<{ readonly key: string; readonly wrapped: WrappedRequest }> {
    const key = wrappedKey(entry?.saltedId ?? '');
    const wrapped = entry?.wrapping ? await tx.getParsed(key, parseWrapped) : undefined;
    if (!wrapped?.held) throw badRequest(NOT_PENDING);
    await this.#deps.authorizer.requireOpen(wrapped.held);
    return { key, wrapped: { ...wrapped, held: wrapped.held } };
  }

  /**
   * Moves the answer under a new token. It lives as long as the old one did at first, or shorter if the request asks
   * for that.
   *
   * @throws RequestError `bad-request`
   */
  async rewrap(tx: Transaction, found: FoundWrapping, request: Request): Promise<WrapInfo> {
    const { wrapped } = found;
    if (wrapped.held) throw badRequest('a pending control group request cannot be rewrapped');
    this.#take(tx, found);
    const ttlSeconds = Math.min(wrapped.ttlSeconds, request.wrapTtlSeconds || wrapped.ttlSeconds);
    const rewrapped = { ...wrapped, ttlSeconds, createdMs: this.#deps.clock.nowMs() };
    const { parent } = found.entry;
    return parent ? this.#storeAsChild(tx, request, rewrapped, parent) : this.#store(tx, request, rewrapped);
  }

  adopt(
    ...[tx, { saltedId, createdMs, ttlSeconds }, response, creationPath]: Parameters<WrappingImport['adopt']>
  ): void {
    const wrappedAccessor = response.auth?.accessor;
    const wrapped: WrappedResponse = {
      response,
      createdMs,
      creationPath,
      ttlSeconds,
      ...(wrappedAccessor && { wrappedAccessor }),
    };
    tx.put(wrappedKey(saltedId), encodeJson(wrapped));
  }

  /** Part of a token's revocation (`TokenServiceDeps.cleanUps`). */
  readonly cleanUp = async (tx: Transaction, saltedId: string, accessor: string): Promise<void> => {
    const wrapped = await tx.getParsed(wrappedKey(saltedId), parseWrapped);
    deleteWrapped(tx, saltedId, wrapped);
    if (wrapped?.held) await this.history.closeRevoked(tx, { ...wrapped, held: wrapped.held, accessor });
  };

  /** What a token for temporary access has wrapped ends with that token. @throws RequestError `invalid-token` */
  async #storeAsChild(
    tx: Transaction,
    request: Request,
    wrapped: WrappedResponse,
    parentId: string,
  ): Promise<WrapInfo> {
    const parent = await this.#deps.tokens.inTransaction(tx, parentId);
    if (!parent) throw new RequestError('invalid-token');
    const secondsLeft = Math.max(1, Math.floor((parent.expiresMs - wrapped.createdMs) / 1000));
    return this.#store(tx, request, { ...wrapped, ttlSeconds: Math.min(wrapped.ttlSeconds, secondsLeft) }, parent);
  }

  async #store(tx: Transaction, request: Request, wrapped: WrappedResponse, parent?: TokenEntry): Promise<WrapInfo> {
    const { ttlSeconds, createdMs, creationPath, wrappedAccessor = '' } = wrapped;
    refuseRaw(wrapped.response);
    if (!Number.isSafeInteger(ttlSeconds) || ttlSeconds <= 0) throw badRequest('the wrapping TTL must be positive');
    const { token, entry } = await this.#deps.tokens.create(tx, {
      namespace: this.#takenFrom.get(tx) ?? request.namespace,
      ...(parent && { parent }),
      policies: [wrapped.held ? HOLDING_POLICY : WRAPPING_POLICY],
      path: withoutEndSlashes(request.path),
      metadata: null,
      displayName: '',
      type: 'service',
      ttlSeconds,
      explicitMaxTtlSeconds: ttlSeconds,
      periodSeconds: 0,
      renewable: false,
      numUses: 1,
      boundCidrs: [],
      role: '',
      entityId: '',
      noIdentityPolicies: true,
      wrapping: true,
    });
    // A rewrapped response keeps its owner.
    if (wrapped.charge) tx.put(chargeKey(entry.saltedId, wrapped.charge), EMPTY);
    const charge = wrapped.charge ?? chargeWrapped(tx, entry.saltedId, encodeJson(wrapped).length);
    tx.put(wrappedKey(entry.saltedId), encodeJson({ ...wrapped, charge }));
    const info: WrapInfo = {
      token: token.reveal(),
      accessor: entry.accessor,
      ttlSeconds,
      creationTime: new Date(createdMs).toISOString().replace('Z', '000000Z'),
      creationPath,
      ...(wrappedAccessor === '' ? {} : { wrappedAccessor }),
    };
    if (request.wrapFormat !== 'jwt') return info;
    const { apiAddress } = this.#deps;
    const packed = { token: info.token, wrappedAccessor, apiAddress, createdMs, ttlSeconds };
    return { ...info, token: await packToken(tx, packed) };
  }

  #take(tx: Transaction, { entry, wrapped }: FoundWrapping): void {
    deleteWrapped(tx, entry.saltedId, wrapped);
    this.#deps.tokens.consume(tx, entry);
    this.#takenFrom.set(tx, entry.namespace);
  }

  /** One text for all that cannot be unwrapped: nobody learns whether a token is, was or never will be. */
  async #find(tx: Transaction, token: Secret<string>): Promise<FoundWrapping> {
    const { tokens } = this.#deps;
    const isThere = async (named: string): Promise<boolean> =>
      (await tokens.inTransaction(tx, tokens.saltedIdOf(new Secret(named))))?.wrapping === true;
    const text = isJwt(token.reveal()) ? await unpackToken(tx, token.reveal(), isThere) : token.reveal();
    if (!text) throw invalid();
    const saltedId = tokens.saltedIdOf(new Secret(text));
    const entry = await tokens.inTransaction(tx, saltedId);
    if (!entry?.wrapping || entry.numUses < 1) throw invalid();
    const wrapped = await tx.getParsed(wrappedKey(saltedId), parseWrapped);
    if (!wrapped) throw invalid();
    return { wrapped, entry };
  }
}
