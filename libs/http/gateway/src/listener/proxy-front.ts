import type { Socket } from 'node:net';
import { connectionName } from '@coffer/handshakes';
import { LONGEST_TIMER_MS } from '@coffer/kernel';
import { inCidrs } from '@coffer/sdk';
import { parseProxyHeader } from './proxy-header.ts';
import type { ProxiedSource } from './proxy-header.ts';

/**
 * Proxies whose PROXY headers count (`proxy_protocol_*` of a listener). A connection without a header keeps its own
 * address.
 */
export interface ProxyProtocolRules {
  /** `use_always`: anybody's; `allow_authorized`: others' are dropped; `deny_unauthorized`: others are turned away. */
  readonly behavior: 'use_always' | 'allow_authorized' | 'deny_unauthorized';
  /** Addresses and CIDR blocks. */
  readonly authorizedAddrs: readonly string[];
}

/**
 * Takes the PROXY header off connections before anything else is read. Sockets it hands on report the header's address
 * as `remoteAddress` and `remotePort`.
 */
export class ProxyFront {
  readonly #next: (socket: Socket) => void;
  readonly #rules: ProxyProtocolRules;
  readonly #headerTimeoutMs: number;
  readonly #sources = new Map<string, ProxiedSource>();

  /** @param next takes a connection that is paused */
  constructor(next: (socket: Socket) => void, rules: ProxyProtocolRules, headerTimeoutMs: number) {
    this.#next = next;
    this.#rules = rules;
    this.#headerTimeoutMs = headerTimeoutMs;
  }

  /** Gives a TLS socket the address that its TCP connection's header told. */
  adopt(secured: Socket): void {
    const source = this.#sources.get(connectionName(secured));
    if (source) override(secured, source);
  }

  /** @param socket is paused, and nothing was read of it */
  accept(socket: Socket): void {
    const { behavior, authorizedAddrs } = this.#rules;
    const authorized = behavior === 'use_always' || inCidrs(socket.remoteAddress ?? '', authorizedAddrs);
    if (!authorized && behavior === 'deny_unauthorized') {
      socket.destroy();
      return;
    }
    let held: Buffer = Buffer.alloc(0);
    const drop = (): void => {
      socket.destroy();
    };
    const timer = setTimeout(drop, Math.min(this.#headerTimeoutMs, LONGEST_TIMER_MS));
    const stop = (): void => clearTimeout(timer);
    const read = (chunk: Buffer): void => {
      held = held.length === 0 ? chunk : Buffer.concat([held, chunk]);
      const parsed = parseProxyHeader(held);
      if (parsed.kind === 'incomplete') return;
      stop();
      socket.off('data', read).off('end', drop).off('error', drop).off('close', stop);
      if (parsed.kind === 'malformed') {
        socket.on('error', drop).destroy();
        return;
      }
      const taken = parsed.kind === 'header' ? parsed.lengthBytes : 0;
      const source = parsed.kind === 'header' && authorized ? parsed.source : undefined;
      this.#handOn(socket, held.subarray(taken), source);
    };
    socket.on('data', read).once('end', drop).once('error', drop).once('close', stop).resume();
  }

  #handOn(socket: Socket, rest: Buffer, source: ProxiedSource | undefined): void {
    if (source) {
      const key = connectionName(socket);
      this.#sources.set(key, source);
      socket.once('close', () => this.#sources.delete(key));
      override(socket, source);
    }
    socket.pause();
    if (rest.length > 0) socket.unshift(rest);
    this.#next(socket);
  }
}

function override(socket: Socket, { address, port }: ProxiedSource): void {
  Object.defineProperty(socket, 'remoteAddress', { value: address, configurable: true });
  Object.defineProperty(socket, 'remotePort', { value: port, configurable: true });
}
