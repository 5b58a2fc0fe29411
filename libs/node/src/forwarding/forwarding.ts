import { clientNetwork } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';
import { ForwardError } from '@coffer/cluster';
import type { ForwardChannel, ForwardErrorCode } from '@coffer/cluster';
import { ForwardFailure, render } from '@coffer/core-pipeline';
import type { ForwardFailureKind, Pipeline, Rendered, RequestForwarder } from '@coffer/core-pipeline';
import { decodeAnswer, encodeAnswer, encodeRequest, openRequest } from '@coffer/gateway';
import type { GatewayLimits, StreamExchange } from '@coffer/gateway';
import { RequestError, badRequest, isStreamed } from '@coffer/sdk';
import type { Request } from '@coffer/sdk';
import type { HaCoordinator, NodeAddress } from '@coffer/storage';
import type { SiteHandler } from '../replication/node-replication.ts';
import type { BodyStreams, StreamRef } from './body-streams.ts';

/** The kind of call that carries a client's request. */
const KIND = 'request';
/** The same for a request that can be sent again (`ForwardSlot`). Nodes of before do not serve it. */
const AGAIN = 'request/again';

/**
 * How much later than the active node this one gives a request up, in milliseconds: so the active node's answer still
 * arrives.
 */
const ANSWER_MS = 1000;

const KINDS: Readonly<Record<ForwardErrorCode, ForwardFailureKind>> = {
  unreachable: 'unsent',
  busy: 'busy',
  'too-long': 'too-large',
  unserved: 'unsent',
  interrupted: 'interrupted',
  unanswered: 'interrupted',
};

/** Sends requests to the active node over the cluster port. */
export class ClusterForwarder implements RequestForwarder {
  readonly #ha: HaCoordinator;
  readonly #channel: ForwardChannel | undefined;
  readonly #clock: Clock;
  readonly #streams: BodyStreams | undefined;
  /** The active node, if it is of a version that knows no request again. */
  #older: string | undefined;

  constructor(ha: HaCoordinator, channel: ForwardChannel | undefined, clock: Clock, streams: BodyStreams | undefined) {
    this.#streams = streams;
    this.#ha = ha;
    this.#channel = channel;
    this.#clock = clock;
    ha.onChange((state) => {
      const leader = state.role === 'active' ? ha.self : state.leader;
      if (leader) channel?.turnTo(leader.nodeId, AGAIN);
      else if (state.role === 'standby' && state.isCutOff)
        for (const kind of [AGAIN, KIND]) channel?.turnTo(undefined, kind);
      this.#older = undefined;
    });
  }

  /** @throws ForwardFailure */
  async forward(request: Request): Promise<Rendered> {
    const state = this.#ha.state();
    const leader = state.role === 'standby' ? state.leader : undefined;
    if (!this.#channel || !leader) throw new ForwardFailure('unsent', 'no active node is known');
    // The former active node has the part of the body that was read.
    if (request.bodyStream?.begun) {
      const text = 'the active node changed while the request body was being received: send the request again';
      throw new RequestError('standby', text, { retryAfterSeconds: 1 });
    }
    const exchange = this.#streams && exchangeWith(this.#streams, leader.nodeId, request.signal);
    try {
      const payload = encodeRequest(request, this.#clock.monotonicMs(), exchange);
      const answer = decodeAnswer(await this.#call(this.#channel, leader, request, payload), exchange);
      // It was the active node when it was asked, and nothing was done: it says so by the standby's status.
      if (answer.status === NOT_ACTIVE) throw new ForwardFailure('unsent', 'the target node is no longer active');
      return answer;
    } catch (error) {
      if (error instanceof ForwardError)
        throw new ForwardFailure(KINDS[error.code], 'forwarding failed', { cause: error });
      throw error;
    }
  }

  /** @throws ForwardError, ForwardFailure */
  async #call(
    channel: ForwardChannel,
    leader: NodeAddress,
    request: Request,
    payload: Uint8Array,
  ): Promise<Uint8Array> {
    const { slot, signal } = request;
    // How long a body takes is not known before.
    const giveUpMs = request.bodyStream ? undefined : request.deadlineMs + ANSWER_MS;
    if (slot && this.#older !== leader.nodeId) {
      try {
        return await channel.call(leader, AGAIN, payload, signal, giveUpMs);
      } catch (error) {
        if (!(error instanceof ForwardError)) throw error;
        if (error.code === 'unanswered')
          throw new ForwardFailure('unanswered', 'no response was received', { cause: error });
        if (error.code !== 'unserved') throw error;
        this.#older = leader.nodeId;
      }
    }
    if (slot?.again)
      throw new ForwardFailure(
        'interrupted',
        "the request was already sent, and the active node's version cannot deduplicate it",
      );
    return channel.call(leader, KIND, payload, signal, giveUpMs);
  }
}

/**
 * What a node answers that was asked as the active one and is not; never seen by clients (RFC 9110, 421: misdirected).
 */
const NOT_ACTIVE = 421;

/** Another site gets a streamed response in one piece, up to this size. */
const COLLECTED_BYTES_MAX = 64 << 20;
const SWITCHING_PROTOCOLS = 101;

type Limits = Pick<GatewayLimits, 'admission' | 'batches'>;
type Handler = (
  payload: Uint8Array,
  from: string,
  signal: AbortSignal,
  exchange?: StreamExchange,
) => Promise<Rendered | undefined>;

/**
 * Answers requests that standbys send here. Strangers among their clients take turns with those of this node: a standby
 * on which nobody else asks lets all of them through. The others join its batches.
 */
export function serveForwarded(
  channel: ForwardChannel,
  pipeline: Pick<Pipeline, 'handleForwarded'>,
  clock: Clock,
  streams: BodyStreams,
  limits: Limits,
): void {
  const handle = handlerOf(pipeline, clock, limits);
  const serve = async (payload: Uint8Array, from: string, signal: AbortSignal): Promise<Uint8Array> => {
    const exchange = exchangeWith(streams, from, signal);
    const answer = await handle(payload, from, signal, exchange);
    return encodeAnswer(answer ?? { status: NOT_ACTIVE, headers: {}, body: undefined }, exchange);
  };
  channel.serve(KIND, serve);
  channel.serve(AGAIN, serve);
}

/** As `serveForwarded`, for the requests of performance secondaries. */
export function siteRequestHandler(
  pipeline: Pick<Pipeline, 'handleForwarded'>,
  clock: Clock,
  limits: Limits,
): SiteHandler {
  const handle = handlerOf(pipeline, clock, limits);
  return async (payload, siteId, signal) => {
    const response = await handle(payload, `site:${siteId}`, signal);
    return response && encodeAnswer(await collected(response));
  };
}

function handlerOf(pipeline: Pick<Pipeline, 'handleForwarded'>, clock: Clock, { admission, batches }: Limits): Handler {
  return async (payload, from, signal, exchange) => {
    const arrived = openRequest(payload, clock.monotonicMs());
    const address = clientNetwork(arrived.connection.remoteAddress);
    if (!arrived.connection.isStranger) {
      admission.authenticatedRequestReceived();
      await new Promise<void>((go) => batches.join(address, go));
    } else if (!admission.tryAdmit(false)) await new Promise<void>((go) => admission.enqueue(false, address, go));
    signal.throwIfAborted();
    const answer = await pipeline.handleForwarded(await arrived.read(signal, exchange, from));
    if (arrived.connection.isStranger && answer?.givesToken) admission.clientAuthenticated(address);
    return answer;
  };
}

async function collected(response: Rendered): Promise<Rendered> {
  const { status, body } = response;
  if (!isStreamed(body)) return response;
  const failed = (error: RequestError): Rendered => render({ id: '', operation: 'read' }, { kind: 'failed', error });
  if (status === SWITCHING_PROTOCOLS) {
    await body[Symbol.asyncIterator]().return?.();
    return failed(new RequestError('unavailable', 'subscriptions are not forwarded: try again, or use the primary'));
  }
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of body) {
    bytes += chunk.length;
    if (bytes > COLLECTED_BYTES_MAX) return failed(badRequest('the response is too large to forward: use the primary'));
    chunks.push(chunk);
  }
  return { ...response, body: Buffer.concat(chunks) };
}

function exchangeWith(streams: BodyStreams, nodeId: string, signal: AbortSignal): StreamExchange {
  return {
    offer: (body) => ({ ...streams.offer(body, nodeId) }),
    // A member of this cluster wrote it: mutual TLS vouches for the form.
    fetch: (place) => {
      const ref = place as unknown as StreamRef;
      if (ref.node.nodeId !== nodeId) throw new ForwardError('interrupted', 'a body at another node than its request');
      return streams.fetch(ref, signal);
    },
  };
}
