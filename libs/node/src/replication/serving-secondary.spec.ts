import { encodeAnswer, openRequest } from '@coffer/gateway';
import { ReplicationError } from '@coffer/replication';
import type { ForwardCall, ReplicationErrorCode } from '@coffer/replication';
import { NEVER_ABORTED } from '@coffer/sdk';
import { ManualClock } from '@coffer/testing';
import { ServingSecondary } from './serving-secondary.ts';

const slot = { node: 'b:n1', place: 0, session: '', number: 1 };

/** Forwards a write, which the primary commits at WAL 7 after these failures. */
async function forward(failures: ReplicationErrorCode[], more: object, appliedWal = 7) {
  const clock = new ManualClock();
  const position = { wal: 6, freshness: { sinceMs: clock.nowMs(), storedMs: clock.nowMs() } };
  const set = { sites: [{ id: 'b', performance: { maxStalenessMs: 3_600_000 } }] };
  const resent: boolean[] = [];
  const replica = {
    async forward({ payload }: ForwardCall) {
      resent.push((await openRequest(payload, 0).read(NEVER_ABORTED)).slot?.again === true);
      const code = failures.shift();
      if (code) throw new ReplicationError(code, code);
      clock.after(500, () => {
        position.wal = appliedWal;
        secondary.recordsChanged();
      });
      return { payload: encodeAnswer({ status: 204, headers: {}, body: undefined }), wal: 7 };
    },
  };
  const secondary = new ServingSecondary(
    { clock, meter: { count: () => undefined } as never },
    () => ({ site: { id: 'b', mode: 'secondary' }, set, position }) as never,
    () => ({ replica }) as never,
  );
  secondary.recordsChanged();
  const deadlineMs = clock.monotonicMs() + 90_000;
  const request = { operation: 'update', headers: {}, data: {}, signal: NEVER_ABORTED, deadlineMs, ...more };
  let result: unknown;
  secondary.forward(request as never).then(
    ({ status }) => (result = { status, wal: position.wal }),
    (error: unknown) => (result = error),
  );
  while (result === undefined) {
    await new Promise((resolve) => setImmediate(resolve));
    await clock.advance(200);
  }
  return { result, resent };
}

describe('a forwarded write', () => {
  it('is marked when it is sent again, and responds once it is applied here', async () => {
    expect(await forward(['interrupted', 'unreachable'], { slot })).toEqual({
      result: { status: 204, wal: 7 },
      resent: [false, true, true],
    });
  });

  it('is not acknowledged while the site serves without it', async () => {
    expect((await forward([], { slot }, 6)).result).toMatchObject({ code: 'in-doubt' });
  });

  it('is not sent again without a slot', async () => {
    expect(await forward(['interrupted'], {})).toMatchObject({ result: { kind: 'interrupted' }, resent: [false] });
  });

  it('counts as unsent only if no node has sent it before', async () => {
    const down = (): ReplicationErrorCode[] => Array.from({ length: 100 }, () => 'unreachable');
    expect((await forward(down(), { slot })).result).toMatchObject({ kind: 'unsent' });
    expect((await forward(down(), { slot: { ...slot, again: true } })).result).toMatchObject({ kind: 'interrupted' });
  });
});
