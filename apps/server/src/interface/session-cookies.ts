import type { KeyObject } from 'node:crypto';
import { BarrierError, openEnvelope, sealEnvelope } from '@coffer/barrier';
import type { Clock, Random, Secret } from '@coffer/kernel';
import type { PagePlace } from './own-page.ts';

/** A person at a browser who has signed in. */
export interface BrowserSession {
  readonly token: string;
  /** Whether the token was made for this session, which `SessionTracker` then tracks. A pasted token is left alone. */
  readonly isOwn: boolean;
  /** When the person signed in, in milliseconds since 1970. */
  readonly begunMs: number;
  /** When the person last did something, in milliseconds since 1970. */
  readonly usedMs: number;
}

/** What sessions need of the cluster. */
export interface SessionCluster {
  readonly id: string;
  /** 32 bytes that all nodes have. */
  readonly key: Secret<Uint8Array | KeyObject>;
}

/** After so long without a person the session is over, in milliseconds. */
export const IDLE_MS_MAX = 15 * 60_000;

/** After so long the person signs in again, in milliseconds: a copy of the cookie is good for no longer. */
export const SESSION_MS_MAX = 12 * 3_600_000;

const PURPOSE = 'browser-session/';
const TERM = 1;

const HALF_LENGTH = 32;

/**
 * Keeps the token in the browser, where no script reads it: in a cookie that the cluster has encrypted (AES-256-GCM).
 * Any node opens it, and as a token it is good for nothing. It opens only together with the half
 * that the page keeps: browsers send a cookie to whatever listens on another port of the host.
 */
export class SessionCookies {
  readonly #cluster: () => SessionCluster | undefined;
  readonly #clock: Clock;
  readonly #random: Random;

  /** @param cluster undefined while the node is sealed */
  constructor(cluster: () => SessionCluster | undefined, clock: Clock, random: Random) {
    this.#cluster = cluster;
    this.#clock = clock;
    this.#random = random;
  }

  /** What a page is to keep of its session. */
  newHalf(): string {
    return this.#random.base62(HALF_LENGTH);
  }

  /**
   * Opens the cookie of this place alone: one that was left by another may be dead, or a stranger's.
   *
   * @param header the cookies of a request
   * @param half what the page keeps
   * @returns undefined: no session, or one that is over
   */
  open(header: string | undefined, place: PagePlace, half: string): BrowserSession | undefined {
    const cluster = this.#cluster();
    if (!cluster || header === undefined) return undefined;
    const cookies = new Map(
      header.split(/; */).map((cookie) => [nameOf(cookie), cookie.slice(nameOf(cookie).length + 1)]),
    );
    const session = this.#opened(cluster, cookies.get(cookieName(cluster.id, place)), half);
    const nowMs = this.#clock.nowMs();
    // In either direction: a session of a clock that was ahead would last longer by as much.
    const isWithin = (ms: number, thenMs: number): boolean => Math.abs(nowMs - thenMs) < ms;
    return session && isWithin(IDLE_MS_MAX, session.usedMs) && isWithin(SESSION_MS_MAX, session.begunMs)
      ? session
      : undefined;
  }

  #opened(cluster: SessionCluster, text: string | undefined, half: string): BrowserSession | undefined {
    if (!text) return undefined;
    try {
      const opened = openEnvelope(cluster.key.reveal(), PURPOSE + half, Buffer.from(text, 'base64url'));
      return JSON.parse(Buffer.from(opened).toString()) as BrowserSession;
    } catch (error) {
      // Somebody made it up, has the cookie alone, or got it from another cluster.
      if (error instanceof BarrierError) return undefined;
      throw error;
    }
  }

  /**
   * A value of `Set-Cookie`. The session counts as used now, and begins now if it has not before. Undefined while the
   * node is sealed.
   */
  seal(
    { token, isOwn, begunMs }: Pick<BrowserSession, 'token' | 'isOwn'> & Partial<BrowserSession>,
    place: PagePlace,
    half: string,
  ): string | undefined {
    const cluster = this.#cluster();
    if (!cluster) return undefined;
    const nowMs = this.#clock.nowMs();
    const session: BrowserSession = { token, isOwn, begunMs: begunMs ?? nowMs, usedMs: nowMs };
    const text = Buffer.from(JSON.stringify(session));
    const sealed = sealEnvelope(TERM, cluster.key.reveal(), PURPOSE + half, text, this.#random);
    return `${cookieName(cluster.id, place)}=${Buffer.from(sealed).toString('base64url')}${traits(place)}`;
  }

  /** A value of `Set-Cookie` that takes the session from the browser. */
  clear(place: PagePlace): string | undefined {
    const cluster = this.#cluster();
    return cluster && `${cookieName(cluster.id, place)}=; Max-Age=0${traits(place)}`;
  }
}

const nameOf = (cookie: string): string => cookie.slice(0, Math.max(0, cookie.indexOf('=')));

/** Browsers give all ports of a host the same cookies: each cluster and each port have names of their own. */
const cookieName = (clusterId: string, { isOverTls, port }: PagePlace): string =>
  `${isOverTls ? '__Host-' : ''}coffer-${clusterId.slice(0, 8)}${port && `-${port}`}`;

const traits = ({ isOverTls }: PagePlace): string =>
  `; Path=/; HttpOnly; SameSite=Strict${isOverTls ? '; Secure' : ''}`;
