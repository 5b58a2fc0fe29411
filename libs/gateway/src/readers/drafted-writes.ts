import type { Socket } from 'node:net';
import { DEFAULT_JSON_LIMITS } from '@coffer/sdk';
import type { Drafted, Licence, Rendered } from '@coffer/core-pipeline';
import { answerHeaders, connectionLines, headBeginning } from '../answer-head.ts';
import { SMALL_BYTES } from '../body-budget.ts';
import type { LoopTurns } from '../loop-turns.ts';
import type { OpenConnections } from '../open-connections.ts';
import type { RequestHandler } from '../request-handler.ts';
import type { Turnstile } from '../turnstile.ts';
import type { CommonAnswer, DraftLesson } from './messages.ts';
import type { DraftOf } from './packed-drafts.ts';

/** Connections whose writes are answered alike. */
export interface Alike {
  readonly connections: readonly number[];
  readonly answer: CommonAnswer;
}

/** What drafted writes need of their listener. */
export interface DraftedWritesMeans {
  readonly handler: RequestHandler;
  readonly connections: OpenConnections;
  readonly turns: LoopTurns;
  /** See `LeanMeans`. */
  readonly keepAliveSeconds: number;
}

interface Waiting extends Drafted {
  readonly connection: number;
  readonly turnstile: Turnstile;
}

/** The writes of one listener that reader threads draft: what its front does for each request, it does for these. */
export class DraftedWrites {
  readonly #means: DraftedWritesMeans;

  constructor(means: DraftedWritesMeans) {
    this.#means = means;
  }

  get limits(): Pick<DraftLesson, 'bodyBytesMax' | 'jsonLimits'> {
    const { bodyBytesMax, jsonLimits = DEFAULT_JSON_LIMITS } = this.#means.handler.options;
    return { bodyBytesMax: Math.min(bodyBytesMax, SMALL_BYTES), jsonLimits };
  }

  /** See `DraftDesk.share`. */
  share(licence: Licence, rest: string): void {
    this.#means.handler.deps.pipeline.drafts.share(licence, rest);
  }

  /**
   * As `DraftDesk.commit`. Connections that get their last answer end behind what the caller tells their thread at
   * once.
   *
   * @param socketOf undefined: the connection is gone
   * @returns those that are answered; all others have to go the whole way
   */
  async commit(
    licence: Licence,
    drafts: readonly DraftOf[],
    socketOf: (connection: number) => Socket | undefined,
  ): Promise<Alike[]> {
    const { handler, connections, turns } = this.#means;
    turns.trustedAsked();
    const waiting: Waiting[] = [];
    for (const [connection, { requestId, rest, stamps, ops, events }] of drafts) {
      const socket = socketOf(connection);
      const turnstile = socket && connections.of(socket);
      if (!turnstile?.occupy()) continue;
      waiting.push({
        connection,
        requestId,
        rest,
        stamps,
        ops,
        events,
        remotePort: socket?.remotePort ?? 0,
        turnstile,
      });
    }
    const { answered, rendered } = await handler.deps.pipeline.drafts.commit(licence, waiting);
    for (const { turnstile } of waiting) turnstile.vacate();
    const [staying, leaving]: [number[], number[]] = [[], []];
    for (const { connection, turnstile } of answered) {
      const { socket } = turnstile;
      // It had a good token.
      if (!socket.destroyed) turnstile.trust();
      const isLast = connections.leaving || handler.isLast(socket, rendered.status);
      (isLast ? leaving : staying).push(connection);
      if (isLast) setImmediate(() => socket.destroySoon());
    }
    return [staying, leaving]
      .filter((alike) => alike.length > 0)
      .map((alike) => ({ connections: alike, answer: this.#answer(licence, rendered, alike === leaving) }));
  }

  #answer({ request }: Licence, rendered: Rendered, isLast: boolean): CommonAnswer {
    const { handler, keepAliveSeconds } = this.#means;
    const headers = answerHeaders(rendered, request.headers['x-vault-namespace'], handler.options.responseHeaders);
    return {
      beginning: headBeginning(rendered.status, headers),
      end: `${connectionLines(handler.deps.clock.nowMs(), isLast ? undefined : keepAliveSeconds)}\r\n`,
      body: typeof rendered.body === 'string' ? rendered.body : undefined,
      isLast,
    };
  }
}
