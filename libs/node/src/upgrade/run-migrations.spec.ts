import { parseFrozen } from '@coffer/core-records';
import { silentLog } from '@coffer/kernel';
import type { Migration, MigrationContext } from './migrations.ts';
import { encodeMigrationCount, runMigrations } from './run-migrations.ts';

/** Runs the migrations `a`, `b` and `c`. @param duringB may fail or interrupt the second one */
async function run(completed: number | undefined, duringB?: (lead: AbortController) => void, isRequired = true) {
  let stored = completed === undefined ? undefined : encodeMigrationCount(completed);
  const lead = new AbortController();
  const ran: string[] = [];
  const migrations = ['a', 'b', 'c'].map((name): Migration => ({
    name,
    isRequired,
    run: () => {
      ran.push(name);
      if (name === 'b') duringB?.(lead);
      return Promise.resolve();
    },
  }));
  const transaction = { put: (_key: string, value: Uint8Array) => (stored = value) };
  const services = {
    barrier: { getParsed: () => stored && parseFrozen(stored) },
    transactor: { run: (body: (given: typeof transaction) => void) => body(transaction) },
  };
  const context = { services, log: silentLog, signal: lead.signal } as unknown as MigrationContext;
  const [{ status }] = await Promise.allSettled([runMigrations(migrations, context)]);
  return { ran: ran.join(''), status, ...(stored && (parseFrozen(stored) as object)) };
}

const fail = (): never => {
  throw new Error('failed');
};

describe('the migrations', () => {
  it('run in order, from the stored count', async () => {
    expect(await run(undefined)).toEqual({ ran: 'abc', status: 'fulfilled', completed: 3 });
    expect(await run(2)).toEqual({ ran: 'c', status: 'fulfilled', completed: 3 });
  });

  it('end with a required one that fails', async () => {
    expect(await run(0, fail)).toEqual({ ran: 'ab', status: 'rejected', completed: 1 });
  });

  it('go on after another one that fails, which the count does not pass', async () => {
    expect(await run(0, fail, false)).toEqual({ ran: 'abc', status: 'fulfilled', completed: 1 });
  });

  it('count nothing once the node has stopped leading', async () => {
    expect(await run(0, (lead) => lead.abort())).toEqual({ ran: 'ab', status: 'rejected', completed: 1 });
  });

  it('of a later release are repeated after a rollback to this one', async () => {
    expect(await run(5)).toEqual({ ran: '', status: 'fulfilled', completed: 3 });
  });
});
