import type { ServerResponse } from 'node:http';

/** What a client is told that sent no proper request. */
export interface Refusal {
  readonly status: number;
  readonly reason: string;
  readonly text: string;
}

export const MISSING_HOST: Refusal = { status: 400, reason: 'Bad Request', text: 'missing required Host header' };
export const UNKNOWN_EXPECTATION: Refusal = {
  status: 417,
  reason: 'Expectation Failed',
  text: 'Expect: only 100-continue is supported',
};
const MALFORMED: Refusal = { status: 400, reason: 'Bad Request', text: 'malformed HTTP request' };
const REFUSALS: ReadonlyMap<string | undefined, Refusal> = new Map([
  [
    'HPE_HEADER_OVERFLOW',
    { status: 431, reason: 'Request Header Fields Too Large', text: 'request header fields too large' },
  ],
  [
    'in-crumbs',
    { status: 400, reason: 'Bad Request', text: 'the request arrived in too many small chunks: send larger ones' },
  ],
  ['ERR_HTTP_REQUEST_TIMEOUT', { status: 408, reason: 'Request Timeout', text: 'the request took too long to arrive' }],
  ['overloaded', { status: 503, reason: 'Service Unavailable', text: 'too many requests are queued; try again' }],
]);

const bodyOf = ({ text }: Refusal): string => `{"errors":[${JSON.stringify(text)}]}\n`;

/** What a client gets whose bytes are no HTTP request. @param code of Node's parser */
export function refusal(code: string | undefined): string {
  const told = REFUSALS.get(code) ?? MALFORMED;
  const body = bodyOf(told);
  const retryAfter = told.status === 503 || told.status === 408 ? 'Retry-After: 1\r\n' : '';
  return `HTTP/1.1 ${String(told.status)} ${told.reason}\r\nContent-Type: application/json\r\nCache-Control: no-store\r\nContent-Length: ${String(body.length)}\r\n${retryAfter}Connection: close\r\n\r\n${body}`;
}

/** The same by `node:http`. */
export function answerRefusal(response: ServerResponse, refused: Refusal): void {
  const body = bodyOf(refused);
  response.writeHead(refused.status, {
    'content-type': 'application/json',
    'cache-control': 'no-store',
    'content-length': body.length,
    connection: 'close',
  });
  response.end(body);
}
