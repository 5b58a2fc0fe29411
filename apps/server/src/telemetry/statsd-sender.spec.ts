import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer as createTcpServer } from 'node:net';
import type { AddressInfo, Socket } from 'node:net';
import { hostname, networkInterfaces } from 'node:os';
import { afterAll, describe, expect, it } from '@jest/globals';
import { silentLog, systemClock } from '@coffer/kernel';
import type { Clock, Log } from '@coffer/kernel';
import { Metrics, gauge } from '@coffer/metrics';
import { until } from '@coffer/testing';
import { StatsdSender } from './statsd-sender.ts';
import type { StatsdReceiver } from './statsd-sender.ts';

const ends: (() => void)[] = [];
afterAll(() => {
  for (const end of ends) end();
});

/** Rounds that the test begins, by their period. */
function rounds(): { readonly clock: Clock; readonly round: (periodMs: number) => void; nowMs: number } {
  const runs = new Map<number, () => void>();
  const own = {
    nowMs: 0,
    round: (periodMs: number) => runs.get(periodMs)?.(),
    clock: {
      ...systemClock,
      monotonicMs: () => own.nowMs,
      every: (periodMs: number, run: () => void) => (runs.set(periodMs, run), () => undefined),
    },
  };
  return own;
}

const metrics = new Metrics({ every: () => () => undefined });
const figures = (): ReturnType<Metrics['figures']> => metrics.figures([gauge('core.unsealed', 1)], 'prod');

function warnings(): { readonly log: Log; readonly texts: string[] } {
  const texts: string[] = [];
  return { texts, log: { ...silentLog, warn: (text) => void texts.push(text) } };
}

describe('statsite', () => {
  it('gets the lines of StatsD over TCP', async () => {
    const server = createTcpServer().listen(0, '127.0.0.1');
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    const receiver = { dialect: 'statsd', host: '127.0.0.1', port, isTcp: true, isNamed: false, tags: [] } as const;
    const { clock, round } = rounds();
    const sender = new StatsdSender(receiver, metrics, figures, clock, silentLog);
    ends.push(
      () => sender.close(),
      () => server.close(),
    );
    round(1000);
    const [socket] = (await once(server, 'connection')) as [Socket];
    expect(String(await once(socket, 'data'))).toMatch(/^vault\.core\.unsealed\S*:1\|g$/m);
  });
});

describe('StatsD', () => {
  async function started(to: Partial<StatsdReceiver>, log: Log = silentLog) {
    const server = createSocket('udp4').bind(0, '127.0.0.1');
    await once(server, 'listening');
    const { port } = server.address();
    const receiver = { dialect: 'statsd', host: '127.0.0.1', port, isNamed: false, tags: [], ...to } as const;
    const { clock, round } = rounds();
    const sender = new StatsdSender(receiver, metrics, figures, clock, log);
    ends.push(
      () => sender.close(),
      () => server.close(),
    );
    const messages: string[] = [];
    server.on('message', (message) => messages.push(message.toString()));
    const next = async (): Promise<string> => {
      const message = once(server, 'message') as Promise<[Buffer]>;
      round(1000);
      return (await message)[0].toString();
    };
    return { next, round: () => round(1000), server, messages };
  }

  it('is told gauges first and every tenth round, and each time what took how long', async () => {
    const { next } = await started({});
    metrics.took('core.handle_request', 1.5);
    expect(await next()).toContain('vault.core.handle_request:1.500|ms\nvault.core.unsealed.prod:1|g\n');
    for (let round = 1; round < 10; round++) {
      metrics.took('token.lookup', round);
      expect(await next()).toBe(`vault.token.lookup:${String(round)}.000|ms\n`);
    }
    expect(await next()).toContain('vault.core.unsealed.prod:1|g\n');
  });

  it('gets the name of the machine in gauges where it is asked for, and DogStatsD tags', async () => {
    const named = await started({ isNamed: true });
    expect(await named.next()).toContain(`vault.${hostname()}.core.unsealed.prod:1|g\n`);
    const tagged = await started({ dialect: 'dogstatsd', isNamed: true, tags: ['env:prod'] });
    expect(await tagged.next()).toContain('vault.core.unsealed:1|g|#env:prod,cluster:prod\n');
  });

  it('gets whole lines in datagrams that pass through every network', async () => {
    const { server, round, messages } = await started({});
    for (let mount = 0; mount < 200; mount++)
      metrics.took('route.{operation}.{mount}', mount, { operation: 'read', mount: `mount-${String(mount)}/` });
    round();
    while (!messages.join('').includes('mount-199-:199.000|ms\n')) await once(server, 'message');
    for (const message of messages) expect(message).toMatch(/^[^]{1,1399}\n$/);
  });

  it('is missed once in the log, whatever is tried again', async () => {
    const { log, texts } = warnings();
    const { round } = await started({ host: 'no-such-host.invalid' }, log);
    for (let again = 0; again < 20; again++) round();
    await until(() => texts.length !== 0);
    for (let again = 0; again < 20; again++) round();
    await new Promise((resolve) => setTimeout(resolve, 50));
    expect(texts).toEqual(['failed to send metrics']);
  });
});

describe('StatsD over IPv6', () => {
  const hasIpv6 = Object.values(networkInterfaces()).some((all) => all?.some(({ address }) => address === '::1'));

  (hasIpv6 ? it : it.skip)('receives datagrams', async () => {
    const server = createSocket('udp6').bind(0, '::1');
    await once(server, 'listening');
    const receiver = {
      dialect: 'statsd',
      host: '::1',
      port: server.address().port,
      isNamed: false,
      tags: [],
    } as const;
    const { clock, round } = rounds();
    const sender = new StatsdSender(receiver, metrics, figures, clock, silentLog);
    ends.push(
      () => sender.close(),
      () => server.close(),
    );
    round(1000);
    expect(String(await once(server, 'message'))).toMatch(/^vault\.core\.unsealed\S*:1\|g$/m);
  });
});
