import { Backoff } from '@coffer/kernel';
import { status } from '@grpc/grpc-js';
import type { Metadata, ServerWritableStream } from '@grpc/grpc-js';
import { decodeJwt } from 'jose';
import { ApiClient, ApiError } from '@coffer/api-client';
import type { ApiResponse } from '@coffer/api-client';
import { serveSocket } from '@coffer/grpc-socket';
import type { OpenSocket } from '@coffer/grpc-socket';
import type { WorkloadApiConfig } from '../config/agent-config.ts';
import { isExpected } from '../expected-failure.ts';
import { idOf } from '../files/owner.ts';
import { pause } from '../pause.ts';
import { MissingSecret } from '../secrets/query.ts';
import type { AgentWorld } from '../world.ts';
import { identityIn } from './certificate-identity.ts';
import { Latest } from './latest.ts';
import { tokenClaims } from './token-claims.ts';
import type { TokenBundle } from './token-claims.ts';
import { WORKLOAD_SERVICE, structOf } from './workload-service.ts';
import type { WorkloadMethods, X509Svid } from './workload-service.ts';

const RETRY_MS_MIN = 250;
const RETRY_MS_MAX = 60_000;

const NO_AUDIENCE = 'audience: at least one is required';

/** What a call of the interface fails with. */
class CallFault extends Error {
  readonly code: status;

  constructor(code: status, message: string) {
    super(message);
    this.code = code;
  }
}

/**
 * SPIFFE's workload interface: programs beside the agent get their identity from it, and hear of each renewal. All who
 * reach the socket have the same one.
 */
export class WorkloadApi {
  readonly #config: WorkloadApiConfig;
  readonly #world: AgentWorld;
  readonly #refused: (token: string) => void;
  readonly #end = new AbortController();
  readonly #certificate = new Latest<X509Svid>();
  readonly #bundle = new Latest<TokenBundle>();
  readonly #trustDomain: string;
  /** When there is to be another certificate. */
  #renewMs = 0;
  #client: ApiClient | undefined;
  /** Aborted when there is another token. */
  #former = new AbortController();
  #socket: OpenSocket | undefined;

  /** @param refused the server did not take the token */
  constructor(config: WorkloadApiConfig, world: AgentWorld, refused: (token: string) => void) {
    this.#config = config;
    this.#world = { ...world, log: world.log.named('workload') };
    this.#refused = refused;
    this.#trustDomain = /^spiffe:\/\/[^/]+/.exec(config.spiffeId)?.[0] ?? '';
  }

  /** @throws Error for a socket that cannot be opened */
  async open(): Promise<void> {
    const { address, socketMode, socketUser, socketGroup } = this.#config;
    const [owner, group] = [idOf('user', socketUser), idOf('group', socketGroup)];
    const access = {
      ...(socketMode === undefined ? {} : { mode: socketMode }),
      ...(owner === undefined ? {} : { owner }),
      ...(group === undefined ? {} : { group }),
    };
    this.#socket = await serveSocket(address, access, WORKLOAD_SERVICE, this.#methods());
  }

  useToken(token: string): void {
    this.#client = new ApiClient({ ...this.#world.settings, token });
    this.#former.abort();
    this.#former = new AbortController();
    const signal = AbortSignal.any([this.#former.signal, this.#end.signal]);
    const { certificateRole, jwtRole } = this.#config;
    if (certificateRole) void this.#keep('certificate', signal, (client) => this.#renew(client, certificateRole));
    if (jwtRole) void this.#keep('keys', signal, (client) => this.#readBundle(client, jwtRole));
  }

  async close(): Promise<void> {
    this.#end.abort();
    await this.#socket?.close();
  }

  cut(): void {
    this.#socket?.cut();
  }

  /** @param ask answers after how many milliseconds it is to be called again */
  async #keep(what: string, signal: AbortSignal, ask: (client: ApiClient) => Promise<number>): Promise<void> {
    const { clock, random, log } = this.#world;
    const backoff = new Backoff(RETRY_MS_MIN, RETRY_MS_MAX, random);
    const client = this.#client;
    while (client && !signal.aborted) {
      let delayMs: number;
      try {
        delayMs = await ask(client);
        backoff.reset();
      } catch (error) {
        if (!isExpected(error) && !(error instanceof MissingSecret)) throw error;
        delayMs = backoff.next();
        log.warn('failed to fetch workload identity data; retrying', {
          what,
          error,
          pauseSeconds: delayMs / 1000,
        });
        this.#doubt(client, error);
      }
      await pause(clock, delayMs, signal);
    }
  }

  /** The token may have been revoked: then the agent has to log in again. */
  #doubt(client: ApiClient, error: unknown): void {
    if (error instanceof ApiError && error.status === 403) this.#refused(client.settings.token ?? '');
  }

  async #renew(client: ApiClient, path: string): Promise<number> {
    const { spiffeId } = this.#config;
    const leftMs = (): number => this.#renewMs - this.#world.clock.nowMs();
    // A new token is no reason for another certificate.
    if (leftMs() > 0) return leftMs();
    const body = { uri_sans: spiffeId, private_key_format: 'pkcs8' };
    const issued = identityIn(await client.send({ method: 'PUT', path, body }), spiffeId);
    this.#renewMs = issued.renewMs;
    this.#certificate.set(issued.svid);
    return Math.max(leftMs(), 1000);
  }

  async #readBundle(client: ApiClient, role: string): Promise<number> {
    const mount = role.replace(/\/role\/[^/]+$/, '');
    const answer = (await client.send({ method: 'GET', path: `${mount}/trust_bundle/web` })) as unknown;
    const bundle = (answer ?? {}) as TokenBundle;
    if (!Array.isArray(bundle.keys)) throw new MissingSecret(`no keys were found at ${mount}/trust_bundle/web`);
    if (JSON.stringify(bundle) !== JSON.stringify(this.#bundle.value)) this.#bundle.set(bundle);
    return Math.max(bundle.spiffe_refresh_hint ?? 300, 1) * 1000;
  }

  #methods(): WorkloadMethods {
    const inDomain = (bundle: Buffer) => ({ bundles: { [this.#trustDomain]: bundle } });
    return {
      FetchX509SVID: (call) =>
        this.#stream(call, this.#config.certificateRole, this.#certificate, (svid) => ({ svids: [svid] })),
      FetchX509Bundles: (call) =>
        this.#stream(call, this.#config.certificateRole, this.#certificate, ({ bundle }) => inDomain(bundle)),
      FetchJWTBundles: (call) =>
        this.#stream(call, this.#config.jwtRole, this.#bundle, (bundle) =>
          inDomain(Buffer.from(JSON.stringify(bundle))),
        ),
      FetchJWTSVID: ({ request, metadata }, answer) =>
        void answered(answer, metadata, async () => {
          const svid = await this.#mint(request.audience, request.spiffeId);
          return { svids: [{ spiffeId: this.#config.spiffeId, svid }] };
        }),
      ValidateJWTSVID: ({ request, metadata }, answer) =>
        void answered(answer, metadata, async () => {
          // The library takes tokens for anybody then.
          if (request.audience === '') throw new CallFault(status.INVALID_ARGUMENT, NO_AUDIENCE);
          const bundle = this.#bundle.value;
          if (!bundle) throw new CallFault(status.UNAVAILABLE, 'the trust bundle is not available yet');
          const claims = await tokenClaims(request.svid, request.audience, bundle, this.#world.clock.nowMs());
          if (typeof claims === 'string') throw new CallFault(status.INVALID_ARGUMENT, claims);
          return { spiffeId: claims.sub ?? '', claims: structOf(claims) };
        }),
    };
  }

  async #mint(audience: readonly string[], wanted: string): Promise<string> {
    const { jwtRole, spiffeId } = this.#config;
    if (!jwtRole)
      throw new CallFault(status.PERMISSION_DENIED, 'the agent does not issue JWT-SVIDs: jwt_role is not set');
    if (audience.length === 0) throw new CallFault(status.INVALID_ARGUMENT, NO_AUDIENCE);
    if (wanted !== '' && wanted !== spiffeId)
      throw new CallFault(status.PERMISSION_DENIED, `the identity is ${spiffeId}, not ${wanted}`);
    const client = this.#client;
    if (!client) throw new CallFault(status.UNAVAILABLE, 'the agent has not logged in yet');
    let answer: ApiResponse | undefined;
    try {
      answer = await client.send({ method: 'PUT', path: `${jwtRole}/mintjwt`, body: { audience } });
    } catch (error) {
      this.#doubt(client, error);
      throw error;
    }
    const token = answer?.data?.token;
    if (typeof token !== 'string')
      throw new CallFault(
        status.FAILED_PRECONDITION,
        `${jwtRole} returned no JWT-SVID: expected a role of a spiffe secrets engine`,
      );
    const { sub } = decodeJwt(token);
    if (sub === spiffeId) return token;
    throw new CallFault(status.FAILED_PRECONDITION, `${jwtRole} is for ${String(sub)}, and spiffe_id is ${spiffeId}`);
  }

  #stream<T, A>(
    call: ServerWritableStream<unknown, A>,
    role: string | undefined,
    source: Latest<T>,
    answerOf: (value: T) => A,
  ): void {
    const fault =
      role === undefined ? new CallFault(status.PERMISSION_DENIED, 'the agent has no such identity') : undefined;
    const refusal = refusalOf(call.metadata) ?? fault;
    if (refusal) {
      call.emit('error', refusal);
      return;
    }
    const end = source.watch((value) => void call.write(answerOf(value)));
    const { signal } = this.#end;
    const close = (): void => {
      signal.removeEventListener('abort', close);
      end();
      call.end();
    };
    call.once('cancelled', close);
    signal.addEventListener('abort', close);
  }
}

/** Others than workloads cannot set it: a page that has a browser ask, say (SPIFFE Workload Endpoint, section 6). */
const refusalOf = (metadata: Metadata): CallFault | undefined =>
  metadata.get('workload.spiffe.io')[0] === 'true'
    ? undefined
    : new CallFault(status.INVALID_ARGUMENT, 'the header workload.spiffe.io: true is missing');

type Answer<A> = (fault: { readonly code: status; readonly message: string } | null, value?: A) => void;

async function answered<A>(answer: Answer<A>, metadata: Metadata, work: () => Promise<A>): Promise<void> {
  try {
    const refusal = refusalOf(metadata);
    if (refusal) throw refusal;
    answer(null, await work());
  } catch (error) {
    answer(faultOf(error));
  }
}

function faultOf(error: unknown): CallFault {
  if (error instanceof CallFault) return error;
  if (error instanceof ApiError && error.status < 500) return new CallFault(status.PERMISSION_DENIED, error.message);
  if (isExpected(error)) return new CallFault(status.UNAVAILABLE, (error as Error).message);
  throw error;
}
