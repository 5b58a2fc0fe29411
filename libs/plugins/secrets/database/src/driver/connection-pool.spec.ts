import { ManualClock } from '@coffer/testing';
import { ConnectionPool } from './connection-pool.ts';

interface Fake {
  readonly id: number;
  isOpen: boolean;
}

const never = new AbortController().signal;

function world(settings: { readonly openMax?: number; readonly idleMax?: number; readonly lifetimeMs?: number } = {}) {
  const clock = new ManualClock();
  const all: Fake[] = [];
  const pool = new ConnectionPool<Fake>(
    {
      openMax: 2,
      idleMax: 2,
      lifetimeMs: 0,
      open: () => {
        const fake = { id: all.length, isOpen: true };
        all.push(fake);
        return Promise.resolve(fake);
      },
      close: (fake) => void (fake.isOpen = false),
      isOpen: (fake) => fake.isOpen,
      ...settings,
    },
    clock,
  );
  return { clock, all, pool, open: () => all.filter(({ isOpen }) => isOpen).length };
}

const idOf = ({ id }: Fake): Promise<number> => Promise.resolve(id);

describe('a pool of connections', () => {
  it('uses one again, and opens no more than it may', async () => {
    const { pool, all } = world();
    expect(await pool.use(never, idOf)).toBe(0);
    expect(await pool.use(never, idOf)).toBe(0);
    let busy = 0;
    let most = 0;
    const work = async (): Promise<void> => {
      most = Math.max(most, ++busy);
      await new Promise((resolve) => setImmediate(resolve));
      busy--;
    };
    await Promise.all(Array.from({ length: 10 }, () => pool.use(never, work)));
    expect(most).toBe(2);
    expect(all).toHaveLength(2);
  });

  it('closes one on which something failed, and lets the next in', async () => {
    const { pool, all } = world({ openMax: 1 });
    const failed = pool.use(never, () => Promise.reject(new Error('no')));
    const next = pool.use(never, idOf);
    await expect(failed).rejects.toThrow('no');
    expect(await next).toBe(1);
    expect(all[0]?.isOpen).toBe(false);
  });

  it('lets go of who waits, and of what is under way, when told to', async () => {
    const { pool, all } = world({ openMax: 1 });
    const abort = new AbortController();
    const hanging = pool.use(
      abort.signal,
      ({ id }) => new Promise((_, reject) => setTimeout(() => reject(new Error(`cut ${String(id)}`)), 20)),
    );
    const waiting = pool.use(abort.signal, idOf);
    abort.abort(new Error('enough'));
    await expect(waiting).rejects.toThrow('enough');
    await expect(hanging).rejects.toThrow('enough');
    expect(all[0]?.isOpen).toBe(false);
    expect(await pool.use(never, idOf)).toBe(1);
  });

  it('keeps no more than it may, none too long, and none that ended', async () => {
    const few = world({ idleMax: 0 });
    await few.pool.use(never, idOf);
    expect(few.open()).toBe(0);

    const old = world({ lifetimeMs: 1000 });
    await old.pool.use(never, idOf);
    await old.clock.advance(1001);
    expect(await old.pool.use(never, idOf)).toBe(1);

    const idle = world();
    await idle.pool.use(never, idOf);
    await idle.clock.advance(60_000);
    expect(idle.open()).toBe(0);

    const ended = world();
    await ended.pool.use(never, idOf);
    for (const each of ended.all) each.isOpen = false;
    expect(await ended.pool.use(never, idOf)).toBe(1);
  });

  it('lets what is under way end when it retires', async () => {
    const { pool, open } = world();
    await pool.use(never, idOf);
    await pool.use(never, async () => {
      pool.retire();
      await Promise.resolve();
      expect(open()).toBe(1);
    });
    expect(open()).toBe(0);
  });
});
