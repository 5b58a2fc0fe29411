import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { systemRandom } from '@coffer/kernel';
import type { Log } from '@coffer/kernel';
import { WebSocketServer } from 'ws';
import type { WebSocket } from 'ws';

/** How often a client has to show that it is there, in milliseconds; also how long it has to take a message. */
const PATIENCE_MS = 30_000;
/** Clients have nothing to say here. */
const HEARD_BYTES_MAX = 4096;
const NOTHING = Buffer.alloc(0);
const GOING_AWAY = 1001;
const PING_BYTES = 8;
/** Of a client between two pings: they are read outside of all turns. */
const FRAMES_MAX = 300;

/** What becomes of a WebSocket, for the place that its connection has. */
export interface MessageSteps {
  /** @param leave ends the connection politely */
  readonly accepted: (leave: () => void) => void;
  /** Whether the client is waited for: to take a message, or to close. Otherwise the next message is. */
  readonly waitsForClient: (waits: boolean) => void;
}

/** Accepts WebSockets (RFC 6455) on connections that spoke HTTP before. */
const sockets = new WebSocketServer({
  noServer: true,
  clientTracking: false,
  perMessageDeflate: false,
  maxPayload: HEARD_BYTES_MAX,
});

/**
 * Sends messages as they come, no faster than the client takes them, until there are no more or the client is gone.
 */
export function sendMessages(
  message: IncomingMessage,
  socket: Socket,
  messages: AsyncIterable<Uint8Array>,
  form: 'text' | 'binary',
  log: Log,
  { accepted, waitsForClient }: MessageSteps,
): void {
  const iterator = messages[Symbol.asyncIterator]();
  const end = (): void => {
    iterator.return?.().catch((error: unknown) => log.warn('a subscription could not be closed', { error }));
  };
  // Where it is refused, as for a missing key, it is closed, too.
  socket.once('close', end);
  sockets.handleUpgrade(message, socket, NOTHING, (client) => {
    accepted(() => client.close(GOING_AWAY, 'this node is shutting down'));
    // It was not read while the request was answered.
    socket.resume();
    keepAlive(client);
    client.on('error', (error) => log.debug('a WebSocket failed', { error }));
    send(client, iterator, form, waitsForClient).then(
      () => client.close(),
      (error: unknown) => {
        log.debug('a WebSocket was interrupted', { error });
        client.terminate();
      },
    );
  });
}

/** Only who has read a ping can repeat its bytes (RFC 6455, 5.5.3), and it stands behind all messages before it. */
function keepAlive(client: WebSocket): void {
  let unanswered: Uint8Array | undefined;
  let frames = 0;
  for (const kind of ['message', 'ping', 'pong'])
    client.on(kind, () => {
      if (++frames > FRAMES_MAX) client.terminate();
    });
  client.on('pong', (bytes) => {
    if (unanswered && bytes.equals(unanswered)) unanswered = undefined;
  });
  const pings = setInterval(() => {
    if (unanswered) return client.terminate();
    frames = 0;
    unanswered = systemRandom.bytes(PING_BYTES);
    if (client.readyState === client.OPEN) client.ping(unanswered);
  }, PATIENCE_MS);
  pings.unref();
  client.once('close', () => clearInterval(pings));
}

async function send(
  client: WebSocket,
  messages: AsyncIterator<Uint8Array>,
  form: 'text' | 'binary',
  waitsForClient: MessageSteps['waitsForClient'],
): Promise<void> {
  for (let next = await messages.next(); next.done !== true; next = await messages.next()) {
    const { value } = next;
    waitsForClient(true);
    await new Promise<void>((resolve, reject) => {
      client.send(value, { binary: form === 'binary' }, (error) => (error ? reject(error) : resolve()));
    });
    waitsForClient(false);
  }
  waitsForClient(true);
}
