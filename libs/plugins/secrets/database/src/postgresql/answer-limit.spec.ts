import { once } from 'node:events';
import { createServer } from 'node:net';
import type { AddressInfo, Server, Socket } from 'node:net';
import { systemClock, systemRandom } from '@coffer/kernel';
import { PostgresqlDriver } from './postgresql.driver.ts';
import { settingsFor } from './postgresql.fixture.ts';

/** A message of https://www.postgresql.org/docs/current/protocol-message-formats.html. */
function message(type: string, ...parts: readonly (string | Buffer)[]): Buffer {
  const body = Buffer.concat(parts.map((part) => Buffer.from(part as string)));
  const head = Buffer.alloc(5);
  head.write(type, 'latin1');
  head.writeInt32BE(body.length + 4, 1);
  return Buffer.concat([head, body]);
}

const numbers = (...values: readonly number[]): Buffer => Buffer.from(values);
const LET_IN = message('R', numbers(0, 0, 0, 0));
const READY = message('Z', 'I');
const COLUMN = Buffer.concat([Buffer.from('a\0'), Buffer.alloc(18)]);
const columns = (count: number): Buffer =>
  message('T', numbers(count >> 8, count & 255), ...Array.from({ length: count }, () => COLUMN));
const LONG_ROW = message('D', numbers(0, 1, 0, 1, 0, 0), Buffer.alloc(65_536, 97));
const many = (one: Buffer): Buffer => Buffer.concat(Array.from({ length: 1000 }, () => one));

describe('a server that answers without end', () => {
  let server: Server;
  let sent: number;
  afterEach(() => server.close());

  /** What it says when a session begins, when it is asked, and then again and again. */
  const verify = async (greeting: Buffer, answer: Buffer, endless: Buffer): Promise<void> => {
    sent = 0;
    const flood = (socket: Socket): void => {
      let isTaken = true;
      while (isTaken && !socket.destroyed) {
        isTaken = socket.write(endless);
        sent += endless.length;
      }
      socket.once('drain', () => flood(socket));
    };
    server = createServer((socket) => {
      socket.on('error', () => undefined);
      socket.once('data', () => {
        socket.write(greeting);
        if (answer.length === 0) return flood(socket);
        socket.once('data', () => {
          socket.write(answer);
          flood(socket);
        });
      });
    }).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    const driver = new PostgresqlDriver(settingsFor(port), { clock: systemClock, random: systemRandom });
    try {
      await driver.verify(AbortSignal.timeout(4000));
    } finally {
      driver.close();
    }
  };

  it.each([
    ['long rows', Buffer.concat([LET_IN, READY]), columns(1), LONG_ROW, '16777216 bytes'],
    [
      'rows without values',
      Buffer.concat([LET_IN, READY]),
      columns(5000),
      many(message('D', numbers(0, 0))),
      '100000 messages and values',
    ],
    [
      'results',
      Buffer.concat([LET_IN, READY]),
      columns(1),
      many(message('C', 'SELECT 1\0')),
      '100000 messages and values',
    ],
    ['one long message', Buffer.concat([LET_IN, READY]), numbers(68, 127, 0, 0, 0), LONG_ROW, '16777216 bytes'],
    ['a greeting', LET_IN, Buffer.alloc(0), many(message('S', 'a\0b\0')), '100000 messages and values'],
  ])('is left: %s', async (_, greeting, answer, endless, limit) => {
    await expect(verify(greeting, answer, endless)).rejects.toThrow(`the server's response has more than ${limit}`);
    expect(sent).toBeLessThan(64 * 1024 * 1024);
  });
});

describe('a server that sends messages without an end', () => {
  it.each([
    ['a notice', message('N')],
    ['an error', message('E', 'Mno\0')],
    ['a row', message('D', numbers(0, 1, 0, 0, 1, 0), 'a')],
    ['columns', message('T', numbers(0, 2), 'a')],
  ])('is left: %s', async (_, nonsense) => {
    const server = createServer((socket) => {
      socket.on('error', () => undefined);
      socket.once('data', () => socket.write(nonsense));
    }).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    const driver = new PostgresqlDriver(settingsFor(port), { clock: systemClock, random: systemRandom });
    await expect(driver.verify(AbortSignal.timeout(4000))).rejects.toThrow(/truncated message|out of range|outside/);
    driver.close();
    server.close();
  });
});

describe('a server that has the password hashed', () => {
  /** Asks for a proof of the password (RFC 5802) each time that something comes. @returns how often it got one */
  const proofs = async (rounds: number, reason: string): Promise<number> => {
    let given = 0;
    const server = createServer((socket) => {
      socket.on('error', () => undefined);
      socket.on('data', (data) => {
        const [, nonce] = /n=\*,r=([^,]+)/.exec(data.toString('latin1')) ?? [];
        if (data.includes(',p=')) given++;
        if (nonce === undefined) socket.write(message('R', numbers(0, 0, 0, 10), 'SCRAM-SHA-256\0\0'));
        else socket.write(message('R', numbers(0, 0, 0, 11), `r=${nonce}x,s=AAAA,i=${String(rounds)}`));
      });
    }).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    const driver = new PostgresqlDriver(settingsFor(port), { clock: systemClock, random: systemRandom });
    await expect(driver.verify(AbortSignal.timeout(4000))).rejects.toThrow(reason);
    driver.close();
    server.close();
    return given;
  };

  it('is left where that takes long', async () => {
    expect(await proofs(20_001, 'iteration count 20001 exceeds')).toBe(0);
  });

  it('is left where it asks again', async () => {
    expect(await proofs(4096, 'more than one authentication request')).toBe(1);
  });
});
