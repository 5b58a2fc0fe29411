import type { IncomingHttpHeaders } from 'node:http';

/** A request's head that can be read in one way only. */
export interface PlainHead {
  /** As `MessageFramer` leaves it. */
  readonly method: string;
  readonly target: string;
  readonly headers: IncomingHttpHeaders;
  /** The client wants no other answer on its connection. */
  readonly isLast: boolean;
  /** The head itself. */
  readonly text: string;
}

/** Longer heads count against what a node holds for its clients (`BodyBudget`). */
export const HEAD_BYTES_MAX = 4096;

/** Whether a body may follow. */
const METHODS: ReadonlyMap<string, boolean> = new Map([
  ['GET', false],
  ['DELETE', false],
  // LIST and SCAN, as `MessageFramer` leaves them.
  ['LINK', false],
  ['BIND', false],
  ['POST', true],
  ['PUT', true],
  ['PATCH', true],
]);

const TARGET = /^\/v1\/[A-Za-z0-9/_.~:@$&'()+,;=!*%?-]*$/;
export const isPlainTarget = (target: string): boolean => TARGET.test(target);
const VERSION = ' HTTP/1.1\r\n';
/** Neither tabs nor what has two forms, as bytes and as letters. */
const ODD = /[^\r\n\x20-\x7e]/;

/** What these ask for is for `node:http`; `origin` is that of a web page, which may need a word of its own. */
const NOT_PLAIN: ReadonlySet<string> = new Set([
  'expect',
  'http2-settings',
  'keep-alive',
  'origin',
  'proxy-connection',
  'te',
  'trailer',
  'transfer-encoding',
  'upgrade',
]);

/** Names of headers that clients have sent, and what they are in lower case: more than good clients ever need. */
const names = new Map<string, string>();
const NAMES_MAX = 512;
const NAME = /^[A-Za-z0-9!#$%&'*+.^_`|~-]{1,64}$/;

/** Undefined for what is no plain name. */
function nameOf(written: string): string | undefined {
  const known = names.get(written);
  if (known !== undefined) return known;
  const name = written.toLowerCase();
  if (!NAME.test(written) || NOT_PLAIN.has(name)) return undefined;
  if (names.size < NAMES_MAX) names.set(written, name);
  return name;
}

/**
 * Reads a head that is plain: one of the usual methods, a target below `/v1/` in plain letters, HTTP/1.1, one `Host`,
 * no header twice, and a length that is that of the body. Of what is left out here nobody has to know what it means:
 * `node:http` gets it as it came.
 *
 * @param head up to and with the empty line, of a message that `MessageFramer` has found to end behind its body
 * @param bodyBytes that follow the head
 * @returns undefined for one that is not plain
 */
export function readPlainHead(head: string, bodyBytes: number): PlainHead | undefined {
  if (head.length > HEAD_BYTES_MAX || ODD.test(head)) return undefined;
  const afterMethod = head.indexOf(' ');
  const method = head.slice(0, afterMethod);
  const mayHaveBody = METHODS.get(method);
  if (mayHaveBody === undefined || (bodyBytes > 0 && !mayHaveBody)) return undefined;
  const afterTarget = head.indexOf(' ', afterMethod + 1);
  const target = head.slice(afterMethod + 1, afterTarget);
  if (!isPlainTarget(target) || !head.startsWith(VERSION, afterTarget)) return undefined;
  const headers = readHeaders(head, afterTarget + VERSION.length);
  if (headers?.host === undefined) return undefined;
  const length = headers['content-length'];
  if (length === undefined ? bodyBytes > 0 : length !== String(bodyBytes)) return undefined;
  const connection = headers.connection?.toLowerCase();
  if (connection !== undefined && connection !== 'close' && connection !== 'keep-alive') return undefined;
  return { method, target, headers, isLast: connection === 'close', text: head };
}

/** Undefined where a line is no plain header, or one comes twice. */
function readHeaders(head: string, from: number): IncomingHttpHeaders | undefined {
  const headers: IncomingHttpHeaders = {};
  // The empty line at the end is none.
  const until = head.length - 2;
  for (let at = from; at < until;) {
    const end = head.indexOf('\r\n', at);
    const colon = head.indexOf(':', at);
    if (colon === -1 || colon > end) return undefined;
    const name = nameOf(head.slice(at, colon));
    // Also of what each object has by itself, such as `constructor`.
    if (name === undefined || name in headers) return undefined;
    headers[name] = head.slice(colon + 1, end).trim();
    at = end + 2;
  }
  return headers;
}
