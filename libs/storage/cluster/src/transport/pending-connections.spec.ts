import { PendingConnections } from './pending-connections.ts';

const visitor = (remoteAddress: string | undefined, remotePort: number, gone: string[]) => ({
  remoteAddress,
  remotePort,
  destroy: () => void gone.push(`${String(remoteAddress)}:${String(remotePort)}`),
});

describe('the doorstep of the cluster port', () => {
  it('has room for so many, and turns out the oldest of whoever has the most', () => {
    const gone: string[] = [];
    const pending = new PendingConnections(4);
    pending.arrive(visitor('10.0.0.1', 1, gone));
    for (const port of [1, 2, 3]) pending.arrive(visitor('10.0.0.9', port, gone));
    expect(gone).toEqual([]);
    pending.arrive(visitor('10.0.0.2', 1, gone));
    pending.arrive(visitor('10.0.0.9', 4, gone));
    expect(gone).toEqual(['10.0.0.9:1', '10.0.0.9:2']);
    expect(pending.count).toBe(4);
  });

  it('forgets who left, once', () => {
    const gone: string[] = [];
    const pending = new PendingConnections(1);
    pending.arrive(visitor('10.0.0.1', 1, gone));
    pending.leave('10.0.0.1', 1);
    pending.leave('10.0.0.1', 1);
    pending.leave('10.0.0.7', 1);
    expect(pending.count).toBe(0);
    pending.arrive(visitor('10.0.0.2', 1, gone));
    expect(gone).toEqual([]);
  });

  it('lets nobody stand there who is gone already', () => {
    const gone: string[] = [];
    const pending = new PendingConnections(1);
    pending.arrive(visitor(undefined, 1, gone));
    expect(gone).toEqual(['undefined:1']);
    expect(pending.count).toBe(0);
  });
});
