import { InmemBackend } from './inmem/inmem-backend.ts';
import { RunningTransaction } from './running-transaction.ts';
import type { ParsingBackend } from './running-transaction.ts';

/** Answers at once, as a store in memory does, and not for nothing. */
class BusyStore extends InmemBackend implements ParsingBackend {
  override get(key: string): Uint8Array | undefined {
    for (const endMs = performance.now() + 0.1; performance.now() < endMs;);
    return super.get(key);
  }

  getParsed<T>(key: string, parse: (value: Uint8Array) => T): T | undefined {
    const value = this.get(key);
    return value && parse(value);
  }
}

describe('a transaction', () => {
  it.each(['get', 'getParsed'] as const)('that reads much by %s lets others have their turn', async (way) => {
    const tx = new RunningTransaction(new BusyStore(), undefined);
    let turns = 0;
    const counting = setInterval(() => turns++, 0);
    for (let count = 0; count < 2000; count++)
      await (way === 'get' ? tx.get(String(count)) : tx.getParsed(String(count), String));
    clearInterval(counting);
    expect(turns).toBeGreaterThan(5);
    expect(tx.reads).toBe(2000);
  });
});
