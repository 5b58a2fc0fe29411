import { Secret, clientNetwork } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import type { Responder } from '../request-handler.ts';
import type { Exchange } from '../exchange.ts';
import { tokenOf } from '../request/request-headers.ts';

/** What such requests may hold, in bytes: reads, and as much again writes. */
export interface AbandonedLimits {
  /** Of one token; of one address where they have none, or an unknown one. */
  readonly callerBytes: number;
  /** Of all callers. None counts for more than `callerBytes`, so one alone has no other refused. */
  readonly allBytes: number;
}

const LIMITS: AbandonedLimits = { callerBytes: 32 * 1024 * 1024, allBytes: 256 * 1024 * 1024 };

/** What a request takes beside its head and body, in bytes: its socket, its promises and its transaction. */
const REQUEST_BYTES = 32 * 1024;
/** Head and body are kept as they came, as text, parsed, and as what is to be written. */
const COPIES = 4;

const WRITING: ReadonlySet<string> = new Set(['POST', 'PUT', 'PATCH', 'DELETE']);
/** Only with parameters of `sys/health`: `help` would make it a request that waits. */
const PROBED = /^\/v1\/sys\/(?:health|seal-status)(?:\?(?:[a-z]{1,20}(?:ok|code)=\w{0,5}(?:&|$)){0,12})?$/;

type Asked = Pick<Exchange, 'method' | 'target' | 'headers' | 'socket' | 'bodyBytes'>;
type Tokens = Pick<Responder, 'saltedIdAtOnce'>;

/** In bytes. */
interface Account {
  readonly kind: 'reads' | 'writes';
  /** None with 0. */
  readonly byCaller: Map<string, number>;
  all: number;
}

/**
 * Requests that are still worked on while their clients are gone. Connections bound all others. Without this bound a
 * client that hangs up would pile requests up behind a contended record, a disk that hangs, or a lost leader.
 */
export class AbandonedRequests {
  readonly #limits: AbandonedLimits;
  /** Apart: reads go on while a disk takes no writes. */
  readonly #reads: Account = { kind: 'reads', byCaller: new Map(), all: 0 };
  readonly #writes: Account = { kind: 'writes', byCaller: new Map(), all: 0 };

  constructor(limits = LIMITS) {
    this.#limits = limits;
  }

  /** Before any work for a request. @returns a 503 where its caller, or all together, hold too much */
  refusal(asked: Asked, tokens: Tokens): RequestError | undefined {
    const { callerBytes, allBytes } = this.#limits;
    const { kind, byCaller, all } = this.#accountOf(asked);
    if (all < callerBytes || isProbe(asked)) return undefined;
    const isOwn = (byCaller.get(callerOf(asked, asked.socket.remoteAddress, tokens)) ?? 0) >= callerBytes;
    if (!isOwn && all < allBytes) return undefined;
    const whose = isOwn ? 'from this caller' : 'on this node';
    const text = `too many ${kind} ${whose} are still running after their clients disconnected; try again`;
    return new RequestError('overloaded', text, { retryAfterSeconds: 1 });
  }

  /** Counts a request from the end of its socket until the returned function is called. */
  follow(asked: Asked, tokens: Tokens): () => void {
    const { socket } = asked;
    // A socket that has ended may not know it any more.
    const address = socket.remoteAddress;
    let counted: { readonly caller: string; readonly bytes: number } | undefined;
    const count = (): void => {
      counted = { caller: callerOf(asked, address, tokens), bytes: bytesOf(asked) };
      this.#add(asked, counted.caller, counted.bytes);
    };
    const over = (): void => {
      socket.off('close', count);
      if (counted) this.#add(asked, counted.caller, -counted.bytes);
    };
    if (socket.destroyed) count();
    else socket.on('close', count);
    return over;
  }

  #add(asked: Asked, caller: string, bytes: number): void {
    const { callerBytes } = this.#limits;
    const account = this.#accountOf(asked);
    const before = account.byCaller.get(caller) ?? 0;
    const after = before + bytes;
    account.all += Math.min(after, callerBytes) - Math.min(before, callerBytes);
    if (after > 0) account.byCaller.set(caller, after);
    else account.byCaller.delete(caller);
  }

  #accountOf({ method }: Asked): Account {
    return WRITING.has(method) ? this.#writes : this.#reads;
  }
}

/** Not by the token's text: anybody can make up others, and one token has many spellings. */
function callerOf({ headers }: Asked, address: string | undefined, tokens: Tokens): string {
  const token = tokenOf(headers);
  const saltedId = token === undefined ? undefined : tokens.saltedIdAtOnce(new Secret(token));
  return saltedId === undefined ? `address ${clientNetwork(address ?? '')}` : `token ${saltedId}`;
}

/** It waits for nothing, and tells operators what the others wait for. */
const isProbe = ({ method, target, headers }: Asked): boolean =>
  (method === 'GET' || method === 'HEAD') &&
  PROBED.test(target) &&
  (tokenOf(headers) ?? headers.origin ?? headers['x-vault-namespace']) === undefined;

function bytesOf({ target, headers, bodyBytes }: Asked): number {
  const headBytes = Object.entries(headers).reduce((sum, line) => sum + String(line).length, target.length);
  return REQUEST_BYTES + COPIES * (headBytes + bodyBytes);
}
