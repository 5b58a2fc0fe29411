import { createServer } from 'node:http';
import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import { LoginError } from '@coffer/login-method';
import type { LoginAnswer } from '@coffer/login-method';
import type { Response } from '@coffer/sdk';
import { failurePage, successPage } from '../page.ts';

/** What a browser brings is short. In characters. */
const FORM_MAX = 64 * 1024;

export interface ListenPlace {
  readonly listenAddress: string;
  readonly port: number;
}

/** What a page has a browser bring. */
export type Sent = Readonly<Record<string, string>>;

/** A login that was begun at the terminal. */
export interface TerminalLogin<Answer extends LoginAnswer> {
  /** Where the browser comes to: `/oidc/callback`. */
  readonly path: string;
  /** What the page says that the browser sees in the end. */
  readonly done: string;
  /** Any page can send a browser here: what belongs to another login must not end the waiting. */
  isOwn(sent: Sent): boolean;
  /** Takes to the server what the browser brings. */
  complete(sent: Sent): Promise<Answer | undefined>;
}

/**
 * Waits at this machine for the browser that comes back from a page, and takes to the server what it brings.
 *
 * @returns the server's answer, once it is there; it rejects where the server refuses, and when the signal aborts
 * @throws LoginError where the port is taken
 */
export async function hearBrowser<Answer extends LoginAnswer>(
  { listenAddress, port }: ListenPlace,
  login: TerminalLogin<Answer>,
  signal: AbortSignal,
): Promise<{ readonly answer: Promise<Answer | undefined> }> {
  const server = createServer();
  await new Promise<void>((resolve, reject) => {
    server.once('error', (error) => {
      reject(
        new LoginError(`cannot listen for the browser callback at ${listenAddress}:${String(port)}: ${error.message}`),
      );
    });
    server.listen(port, listenAddress, resolve);
  });
  const answer = answerTo(server, login, signal).finally(() => server.close());
  // What else goes wrong may be heard first.
  answer.catch(() => undefined);
  return { answer };
}

function answerTo<Answer extends LoginAnswer>(
  server: Server,
  login: TerminalLogin<Answer>,
  signal: AbortSignal,
): Promise<Answer | undefined> {
  return new Promise((resolve, reject) => {
    signal.addEventListener('abort', () => {
      reject(signal.reason as Error);
    });
    const hear = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
      const sent = await sentBy(request, login.path);
      if (!sent || !login.isOwn(sent))
        return show(response, failurePage('This callback does not match the login in progress.'));
      try {
        const token = await login.complete(sent);
        show(response, successPage(login.done));
        resolve(token);
      } catch (error) {
        show(response, failurePage('See the terminal for details.'));
        throw error;
      }
    };
    server.on('request', (request, response) => {
      hear(request, response).catch(reject);
    });
  });
}

/** @returns undefined for what comes to another path */
async function sentBy(request: IncomingMessage, path: string): Promise<Sent | undefined> {
  const { pathname, searchParams } = new URL(request.url ?? '/', 'http://localhost');
  if (pathname !== path) return undefined;
  if (request.method !== 'POST') return Object.fromEntries(searchParams);
  let text = '';
  for await (const piece of request.setEncoding('utf8') as AsyncIterable<string>) {
    text += piece;
    if (text.length > FORM_MAX) return undefined;
  }
  return Object.fromEntries(new URLSearchParams(text));
}

function show(response: ServerResponse, { raw }: Response): void {
  response.writeHead(raw?.status ?? 200, { 'content-type': raw?.contentType, ...raw?.headers, connection: 'close' });
  response.end(raw?.body);
}
