import { createServer } from 'node:http';
import type { Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { ApiClient } from '@coffer/api-client';
import { Entries } from '../translate/entries.ts';
import type { Found, Step } from '../translate/found.ts';
import { takeOver } from './take-over.ts';
import type { PartResult } from './take-over.ts';

const MOUNT: Step = { what: 'mount', path: 'sys/mounts/mq', body: {}, seen: 'twice' };
const CONNECTION: Step = { what: 'connection', path: 'mq/config/connection', body: {}, seen: 'never' };

describe('takeOver', () => {
  let server: Server;
  const asked: string[] = [];
  beforeEach(async () => {
    asked.length = 0;
    server = createServer((request, response) => {
      asked.push(`${request.method ?? ''} ${request.url ?? ''}`);
      response.writeHead(204).end();
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  });
  afterEach(() => {
    server.close().closeAllConnections();
  });

  const run = (mount?: Step, step = CONNECTION): Promise<PartResult> => {
    const address = `http://127.0.0.1:${String((server.address() as AddressInfo).port)}`;
    const settings = { address, token: 'root', skipVerify: false, timeoutMs: 10_000, retriesMax: 0 };
    const entries = new Entries({ keys: [], get: () => Promise.resolve(undefined), close: () => Promise.resolve() });
    const part = {
      name: 'mq/ (rabbitmq)',
      client: new ApiClient(settings),
      entries,
      found: async function* (): AsyncGenerator<Found> {
        yield await Promise.resolve(step);
      },
      ...(mount ? { mount } : {}),
    };
    return takeOver(part, () => undefined);
  };

  it('makes what nothing shows in a mount that is new', async () => {
    expect(await run(MOUNT)).toEqual({ made: 2, there: 0, failures: [] });
    expect(asked).toEqual(['POST /v1/sys/mounts/mq', 'POST /v1/mq/config/connection']);
  });

  it('says that nothing shows it in a mount that was there, and leaves it as it is', async () => {
    expect(await run()).toEqual({
      made: 0,
      there: 0,
      failures: [{ path: 'mq/config/connection', reason: expect.stringContaining('write it by hand') as unknown }],
    });
    expect(asked).toEqual([]);
  });

  it('makes nothing that what is there forbids', async () => {
    const step: Step = { ...CONNECTION, seen: 'twice', refusal: () => 'it leads elsewhere' };
    expect((await run(undefined, step)).failures).toEqual([{ path: step.path, reason: 'it leads elsewhere' }]);
    expect(asked).toEqual([]);
  });
});
