import 'reflect-metadata';
import { createServer } from 'node:http';
import type { Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { silentLog } from '@coffer/kernel';
import type { HaState } from '@coffer/storage';
import { pageApplication } from '../pages/page-application.ts';

const LEADER = { nodeId: 'n1', apiAddress: 'http://10.0.0.1:8200', clusterAddress: 'https://10.0.0.1:8201' };

describe('health pages', () => {
  const node = {
    status: { initialized: true, sealed: false },
    role: { role: 'active', epoch: 1, sinceMs: 0 } as HaState,
    fault: undefined as string | undefined,
    auditFault: undefined as string | undefined,
    trouble: undefined as { readonly text: string } | undefined,
    ending: false,
    starting: false,
  };
  let server: Server;
  beforeAll(async () => {
    const pages = await pageApplication(
      {
        sealStatus: () => node.status,
        ha: () => node.role,
        ending: () => node.ending,
        starting: () => node.starting,
        diskFault: () => node.fault,
        auditFault: () => node.auditFault,
        storageTrouble: () => node.trouble,
        uiHeaders: () => Promise.resolve(new Map()),
      },
      silentLog,
      undefined,
    );
    server = createServer(pages).listen(0, '127.0.0.1');
    await new Promise((resolve) => server.once('listening', resolve));
  });
  afterAll(async () => {
    server.closeAllConnections();
    await new Promise((resolve) => server.close(resolve));
  });
  beforeEach(() => {
    node.status = { initialized: true, sealed: false };
    node.role = { role: 'active', epoch: 1, sinceMs: 0 };
    node.fault = undefined;
    node.auditFault = undefined;
    node.trouble = undefined;
    node.ending = false;
    node.starting = false;
  });

  const probe = async (path: string, method = 'GET'): Promise<[number, Record<string, unknown>]> => {
    const { port } = server.address() as AddressInfo;
    const response = await fetch(`http://127.0.0.1:${String(port)}${path}`, { method });
    const text = await response.text();
    return [response.status, text.startsWith('{') ? (JSON.parse(text) as Record<string, unknown>) : {}];
  };

  it('say that a node serves', async () => {
    const [status, body] = await probe('/health/ready');
    expect([status, body.status, body.error]).toEqual([200, 'ok', {}]);
    expect(body.details).toEqual({
      storage: { status: 'up' },
      seal: { status: 'up' },
      leader: { status: 'up', role: 'active' },
      audit: { status: 'up' },
    });
    node.role = { role: 'standby', leader: LEADER };
    expect((await probe('/health/ready'))[0]).toBe(200);
  });

  it.each<[string, () => void, Record<string, unknown>]>([
    ['sealed', () => (node.status = { initialized: true, sealed: true }), { seal: 'sealed' }],
    ['not initialized', () => (node.status = { initialized: false, sealed: true }), { seal: 'not initialized' }],
    ['about to serve', () => (node.starting = true), { seal: 'starting up' }],
    ['about to end', () => (node.ending = true), { leader: 'the node is shutting down' }],
    ['without an audit device that works', () => (node.auditFault = 'none'), { audit: 'none' }],
    ['without a leader', () => (node.role = { role: 'standby' }), { leader: 'no active node is known' }],
  ])('say that a node is not ready that is %s, and that it lives', async (_, change, reasons) => {
    change();
    const [status, body] = await probe('/health/ready');
    expect([status, body.status]).toEqual([503, 'error']);
    const told = Object.entries(body.error as Record<string, { reason: string }>).map(([name, { reason }]) => [
      name,
      reason,
    ]);
    expect(Object.fromEntries(told)).toEqual(reasons);
    expect((await probe('/health/live'))[0]).toBe(200);
  });

  it('say that a node whose storage fails does not live', async () => {
    node.fault = 'the disk failed';
    const [status, body] = await probe('/health/live');
    expect([status, body.error]).toEqual([503, { storage: { status: 'down', reason: 'the disk failed' } }]);
  });

  it('say that a node is not ready whose clock is wrong or whose database is away; a restart would not help', async () => {
    node.trouble = { text: 'the database does not answer' };
    const [status, body] = await probe('/health/ready');
    expect([status, body.error]).toEqual([
      503,
      { storage: { status: 'down', reason: 'the database does not answer' } },
    ]);
    const [live, said] = await probe('/health/live');
    expect([live, said.details]).toEqual([200, { storage: { status: 'up', trouble: 'the database does not answer' } }]);
  });

  it('are these two alone, and to be read only', async () => {
    expect((await probe('/health'))[0]).toBe(404);
    expect((await probe('/health/live', 'POST'))[0]).toBe(404);
    expect((await probe('/health/live', 'HEAD'))[0]).toBe(200);
  });
});
