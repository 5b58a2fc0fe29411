import { once } from 'node:events';
import { connect } from 'node:net';
import { setImmediate as nextIteration } from 'node:timers/promises';
import { jest } from '@jest/globals';
import { RecordWriter, recordHello, until } from '@coffer/testing';
import { certify } from '@coffer/testing/certificates';
import { GatewayLimits } from '../limits/gateway-limits.ts';
import { GET, open, talk, tell } from './open-listener.fixture.ts';

const { certPem: cert, keyPem: key } = await certify('CN=server');
const tls = { cert, key };

describe('an overloaded listener', () => {
  it('responds 503 with Retry-After where the header timeout ends in its own queue', async () => {
    const limits = new GatewayLimits();
    jest.spyOn(limits.admission, 'tryAdmit').mockReturnValue(false);
    jest.spyOn(limits.admission, 'enqueue').mockReturnValue();
    const port = await open({ headerTimeoutMs: 1500 }, tell, tell, limits);
    expect(await talk(port, [GET])).toMatch(/^HTTP\/1\.1 503 [^]*\r\nRetry-After: 1\r\n/);
  });

  it('closes a connection whose handshake timed out, instead of holding a 400 for it', async () => {
    const port = await open({ tls, headerTimeoutMs: 200 });
    await expect(talk(port, [await recordHello()])).resolves.not.toContain('HTTP/1.1');
  });

  it('resets none of 300 slow handshakes from one address', async () => {
    const limits = new GatewayLimits();
    const port = await open({ tls, headerTimeoutMs: 300_000 }, tell, tell, limits);
    const hello = await recordHello('a', 'X25519');
    const sockets = Array.from({ length: 300 }, () => connect(port, '127.0.0.1'));
    for (const socket of sockets) socket.write(hello);
    await Promise.all(sockets.map((socket) => once(socket, 'data')));
    expect(limits.connections.used).toBe(300);
    for (const socket of sockets) socket.destroy();
  });

  it('learns the addresses of health probes', async () => {
    const limits = new GatewayLimits();
    const probeReceived = jest.spyOn(limits.admission, 'probeReceived');
    const port = await open({}, tell, tell, limits);
    for (const path of ['/v1/sys/health?standbyok=true', '/health/ready', '/v1/sys/seal-status', '/v1/kv/health/a'])
      await talk(port, [GET.replace('/v1/x', path)]);
    expect(probeReceived.mock.calls).toEqual(Array(3).fill(['127.0.0.1']));
  });

  it("serves a health probe before the queued requests of its own address, such as a proxy's", async () => {
    const limits = new GatewayLimits();
    const isDraining = jest.spyOn(limits.admission.accepts, 'isDraining', 'get').mockReturnValue(true);
    const enqueue = jest.spyOn(limits.admission, 'enqueue');
    const serve = jest.fn(tell);
    const port = await open({}, serve, serve, limits);
    limits.admission.probeReceived('127.0.0.1');
    const others = Array.from({ length: 20 }, () => talk(port, [GET]));
    await until(() => enqueue.mock.calls.length === 20);
    const probe = talk(port, [GET.replace('/v1/x', '/v1/sys/health')]);
    await until(() => enqueue.mock.calls.length === 21);
    isDraining.mockRestore();
    await Promise.all([...others, probe]);
    expect(serve.mock.calls.findIndex(([{ url }]) => url === '/v1/sys/health')).toBe(1);
  });

  it('begins no batch while it drains the accept backlog', async () => {
    const limits = new GatewayLimits();
    const isDraining = jest.spyOn(limits.admission.accepts, 'isDraining', 'get').mockReturnValue(true);
    const begin = jest.fn();
    limits.batches.join('a', begin);
    await nextIteration();
    isDraining.mockRestore();
    expect(begin).not.toHaveBeenCalled();
    await nextIteration();
    expect(begin).toHaveBeenCalledTimes(1);
  });

  it('starts a queued request during a drain before new connections can evict it', async () => {
    const limits = new GatewayLimits(8);
    const isDraining = jest.spyOn(limits.admission.accepts, 'isDraining', 'get').mockReturnValue(true);
    const events: string[] = [];
    limits.connections.enter('a', () => events.push('evicted')).take(1);
    limits.admission.enqueue(false, 'a', () => events.push(`started at ${String(limits.connections.used)}`));
    for (let accepted = 0; accepted < 8; accepted++) {
      limits.connections.enter('a', () => undefined).take(1);
      await nextIteration();
    }
    isDraining.mockRestore();
    expect(events).toEqual(['started at 5', 'evicted']);
  });

  it('parses few tiny TLS records of an unauthenticated client per iteration', async () => {
    let received = 0;
    const port = await open(
      { tls },
      (message) => void message.on('data', (chunk: Buffer) => (received += chunk.length)),
    );
    const writer = await RecordWriter.open(port);
    const head = writer.data('POST /v1/x HTTP/1.1\r\nHost: x\r\nContent-Length: 200\r\n\r\n');
    writer.socket.write(Buffer.concat([head, ...Array.from({ length: 200 }, () => writer.data('a'))]));
    let most = 0;
    for (let before = 0; received < 200; before = received) {
      await nextIteration();
      most = Math.max(most, received - before);
    }
    expect(most).toBeLessThanOrEqual(32);
  });
});
