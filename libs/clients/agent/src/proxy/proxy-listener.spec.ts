import { mkdtempSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ProxyListener } from './proxy-listener.ts';
import { methodOf } from './rename-methods.ts';

describe('a listener of an agent', () => {
  const folder = mkdtempSync(join(tmpdir(), 'proxy-listener-'));
  const address = join(folder, 'socket');
  const seen: string[] = [];
  const listener = new ProxyListener(
    { address, isUnix: true, asksForHeader: false, mayQuit: false, servesMetricsOnly: false },
    (request, response) => {
      seen.push(`${methodOf(request)} ${request.url ?? ''}`);
      request.resume().on('end', () => response.end());
    },
  );
  beforeAll(() => listener.open());
  afterAll(async () => {
    listener.cut();
    await listener.close();
    rmSync(folder, { recursive: true });
  });

  /** Sends pieces on one connection, and gives all that is answered. */
  async function sent(...pieces: readonly string[]): Promise<string> {
    const socket = connect(address);
    for (const piece of pieces) await new Promise((resolve) => socket.write(piece, resolve));
    let text = '';
    for await (const chunk of socket) text += String(chunk);
    return text;
  }

  it('takes the methods of Vault, one request after the other', async () => {
    const body = 'LIST /v1/c';
    const answers = await sent(
      'LI',
      'ST /v1/a HTTP/1.1\r\nhost: a\r\n\r\n',
      `PUT /v1/b HTTP/1.1\r\nhost: a\r\ncontent-length: ${String(body.length)}\r\n\r\n`,
      `${body}SCAN /v1/d HTTP/1.1\r\nhost: a\r\nconnection: close\r\n\r\n`,
    );
    expect(answers.match(/200 OK/g)).toHaveLength(3);
    expect(seen).toEqual(['LIST /v1/a', 'PUT /v1/b', 'SCAN /v1/d']);
  });

  it("keeps an idle connection for longer than the 90 s of Go's clients", async () => {
    const head = 'GET /v1/a HTTP/1.1\r\nhost: a\r\n';
    expect(await sent(`${head}\r\n${head}connection: close\r\n\r\n`)).toContain('Keep-Alive: timeout=300');
  });

  it('refuses what could be read in two ways', async () => {
    const head = 'PUT /v1/b HTTP/1.1\r\nhost: a\r\ncontent-length: 1\r\ncontent-length: 2\r\n\r\n';
    expect(await sent(head)).toContain('400 Bad Request');
  });
});
