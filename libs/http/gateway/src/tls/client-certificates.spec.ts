import { Agent, request as httpsRequest } from 'node:https';
import { certify, dearChain } from '@coffer/testing/certificates';
import type { Certified } from '@coffer/testing/certificates';
import { silentLog, systemClock, systemRandom } from '@coffer/kernel';
import type { Namespaces } from '@coffer/core-api';
import type { Pipeline } from '@coffer/core-pipeline';
import type { Request } from '@coffer/sdk';
import { Listener } from '../listener/listener.ts';
import { RequestHandler } from '../request-handler.ts';

const TIMES = { headerTimeoutMs: 10_000, writeTimeoutMs: 0, idleTimeoutMs: 10_000 };
const LIMITS = { bodyBytesMax: 100, bodyTimeoutMs: 0, requestDurationMsMax: 90_000 };

const root = await certify('CN=root', { authority: true });
const middle = await certify('CN=middle', { issuer: root, authority: true });
const client = await certify('CN=client', { issuer: middle });
const server = await certify('CN=server', { names: [{ type: 'ip', value: '127.0.0.1' }] });

const base64 = ({ der }: Certified): string => Buffer.from(der).toString('base64');
const shows = { cert: client.certPem + middle.certPem, key: client.keyPem };

describe('certificates of clients', () => {
  let wanted = false;
  let seen: Request['connection'] | undefined;
  let listener: Listener;
  let agent: Agent;

  async function open(asksForCertificates = true, more: object = {}): Promise<void> {
    const pipeline = {
      bodyForm: () => 'parsed',
      get wantsClientCertificates() {
        return wanted;
      },
      handle: ({ connection }: Request) => {
        seen = connection;
        return { status: 204, headers: {}, body: undefined };
      },
    } as unknown as Pipeline;
    const namespaces = { resolve: (_: string, path: string) => ({ namespace: { id: 'root', path: '' }, path }) };
    const parts = { pipeline, clock: systemClock, random: systemRandom, log: silentLog };
    const handler = new RequestHandler(
      { ...parts, namespaces: namespaces as unknown as Namespaces },
      { ...LIMITS, asksForCertificates },
    );
    const tls = { cert: server.certPem, key: server.keyPem, requestCert: false, rejectUnauthorized: false, ...more };
    listener = new Listener(handler, () => undefined, { host: '127.0.0.1', port: 0, ...TIMES, tls });
    await listener.open();
  }

  beforeEach(() => {
    wanted = false;
    seen = undefined;
    agent = new Agent({ keepAlive: true, maxSockets: 1, ca: server.certPem });
  });

  afterEach(async () => {
    agent.destroy();
    await listener.close(0);
  });

  /** @returns what the answer says of the connection */
  function ask(options: object = shows): Promise<string | undefined> {
    return new Promise((resolve, reject) => {
      const sent = httpsRequest(
        { host: '127.0.0.1', port: listener.port, path: '/v1/a', agent, ...options },
        (answer) => {
          answer.resume().on('end', () => resolve(answer.headers.connection));
        },
      );
      sent.on('error', reject).end();
    });
  }

  it.each([
    ['no authority', {}],
    ['their authority', { ca: root.certPem }],
  ])('come with those of their issuers, on each connection, where the listener knows %s', async (_, tls) => {
    await open(true, tls);
    wanted = true;
    for (let connection = 0; connection < 3; connection++) {
      await ask({ ...shows, headers: { connection: 'close' } });
      expect(seen?.clientCertificates).toEqual([base64(client), base64(middle)]);
    }
  });

  it('need not be there', async () => {
    await open();
    wanted = true;
    expect(await ask({})).toBe('keep-alive');
    expect(seen).toMatchObject({ clientCertificates: undefined });
  });

  it('are asked of nobody before, and clients come again when that changes', async () => {
    await open();
    expect(await ask()).toBe('keep-alive');
    expect(seen).toMatchObject({ clientCertificates: undefined });
    wanted = true;
    expect(await ask()).toBe('close');
    expect(await ask()).toBe('keep-alive');
    expect(seen?.clientCertificates).toHaveLength(2);
  });

  it('are refused where they take long to check, which is nothing to anybody else of the network', async () => {
    await open();
    wanted = true;
    for (let count = 0; count < 3; count++)
      await expect(ask({ ...dearChain(3), agent: false, ca: server.certPem })).rejects.toThrow();
    expect(seen).toBeUndefined();
    expect(await ask()).toBe('keep-alive');
    expect(seen?.clientCertificates).toHaveLength(2);
  });

  it('are asked of nobody by a listener that does not', async () => {
    await open(false);
    wanted = true;
    expect(await ask()).toBe('keep-alive');
    expect(seen).toMatchObject({ clientCertificates: undefined });
  });

  it('are asked of everybody, and judged at once, by a listener that requires them', async () => {
    await open(true, { requestCert: true, rejectUnauthorized: true, ca: root.certPem });
    expect(await ask()).toBe('keep-alive');
    expect(seen).toMatchObject({ clientCertificates: undefined });
    wanted = true;
    expect(await ask()).toBe('keep-alive');
    expect(seen?.clientCertificates).toEqual([base64(client), base64(middle)]);
    const stranger = await certify('CN=client');
    for (const shown of [{}, { cert: stranger.certPem, key: stranger.keyPem }])
      await expect(ask({ ...shown, agent: false, ca: server.certPem })).rejects.toThrow();
  });
});
