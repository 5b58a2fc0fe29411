import { createServer } from 'node:https';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Server } from 'node:https';
import { promisify } from 'node:util';
import { HTTP_IDLE_TIMEOUT_MS, listenHost, sleep, systemClock } from '@coffer/kernel';
import type { Log } from '@coffer/kernel';
import { judge, readReview } from './admission.ts';
import type { InjectorSettings } from './inject.ts';
import { BodyRefusal, ReviewBodies } from './review-bodies.ts';

/** A certificate and its key. PEM. */
export interface ServerPair {
  readonly cert: string;
  readonly key: string;
}

export interface Webhook {
  /** For connections from now on. */
  readonly renew: (pair: ServerPair) => void;
  readonly stop: () => Promise<void>;
}

/**
 * The API server does not repeat a review that meets a closing connection. It also pools connections that it has not
 * used yet, and Node applies the last two limits to those. `ReviewBodies` limits the time for a body.
 */
const TIMEOUTS = {
  keepAliveTimeout: HTTP_IDLE_TIMEOUT_MS,
  headersTimeout: HTTP_IDLE_TIMEOUT_MS,
  requestTimeout: HTTP_IDLE_TIMEOUT_MS,
};
const DRAIN_MS = 2000;
const DRAIN_CHECK_MS = 50;
/** After the drain, for reviews that are still in flight. */
const CLOSE_MS_MAX = 10_000;

/**
 * Answers the API server: `/mutate`, and `/health/ready`.
 *
 * @param address `host:port`, or `:port` for all addresses
 * @throws NodeJS.ErrnoException where the port is in use
 */
export async function openWebhook(
  address: string,
  pair: ServerPair,
  settings: InjectorSettings,
  log: Log,
): Promise<Webhook> {
  const [, host = '', port = ''] = /^\[?(.*?)\]?:(\d+)$/.exec(address) ?? [];
  if (port === '') throw new Error(`-listen: expected host:port, got ${JSON.stringify(address)}`);
  const bodies = new ReviewBodies(systemClock);
  const server = createServer({ ...pair, ...TIMEOUTS }, (request, response) => {
    respond(request, response, bodies, settings, log).catch((error: unknown) => {
      if (error instanceof BodyRefusal) {
        log.warn('rejected an admission review', { from: request.socket.remoteAddress, error });
        response.writeHead(error.status, { connection: 'close' }).end(error.message);
        return;
      }
      log.error('failed to process an admission review', { error });
      if (!response.headersSent) response.writeHead(500);
      response.end();
    });
  });
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject).listen(Number(port), listenHost(host), resolve);
  });
  return {
    renew: (next) => server.setSecureContext(next),
    stop: () => drainAndClose(server),
  };
}

/**
 * The API server goes on using its connections to a pod that has left the Service. So responses first ask it to close
 * them, and the server closes only those that stay idle throughout the drain.
 */
async function drainAndClose(server: Server): Promise<void> {
  server.prependListener('request', (_, response) => void response.setHeader('connection', 'close'));
  const connections = promisify(server.getConnections.bind(server));
  for (let waitedMs = 0; waitedMs < DRAIN_MS && (await connections()) > 0; waitedMs += DRAIN_CHECK_MS)
    await sleep(systemClock, DRAIN_CHECK_MS);
  const cancel = systemClock.after(CLOSE_MS_MAX, () => server.closeAllConnections());
  await new Promise((resolve) => server.close(resolve));
  cancel();
}

async function respond(
  request: IncomingMessage,
  response: ServerResponse,
  bodies: ReviewBodies,
  settings: InjectorSettings,
  log: Log,
): Promise<void> {
  const path = request.url?.split('?')[0];
  if (path === '/health/ready') {
    response.writeHead(204).end();
    return;
  }
  if (path !== '/mutate' || request.method !== 'POST') {
    response.writeHead(404).end();
    return;
  }
  const review = readReview(await bodies.read(request, response));
  if (!review) {
    response.writeHead(400).end('expected an AdmissionReview of a pod');
    return;
  }
  response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(judge(review, settings, log)));
}
