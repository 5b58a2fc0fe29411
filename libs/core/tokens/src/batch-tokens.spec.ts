import { jest } from '@jest/globals';
import type { CreatedToken } from '@coffer/core-api';
import { BATCH_KEYS_RECORD } from './batch-keys.ts';
import { world } from './world.fixture.ts';

/** All clusters have copies of one keyring. */
function cluster(id: string) {
  const w = world();
  w.site.id = id;
  const accepts = (...issued: CreatedToken[]) =>
    Promise.all(issued.map(async ({ token }) => (await w.tokens.lookup(token)) !== undefined));
  const rotate = () => w.transactor.run((tx) => w.tokens.batchKeys.rotate(tx));
  return { ...w, accepts, rotate, issue: () => w.create({ type: 'batch' }) };
}

it("accepts a drill's tokens only in that drill", async () => {
  const [production, drill] = [cluster('first'), cluster('second')];
  drill.site.isDrill = true;
  const issued = [await production.issue(), await drill.issue()];
  expect(await drill.accepts(...issued)).toEqual([true, true]);
  expect(await production.accepts(...issued)).toEqual([true, false]);
  [production.site.isDrill, drill.site.isDrill] = [true, false];
  for (const each of [production, drill]) expect(await each.accepts(...issued)).toEqual([true, false]);
});

it("accepts a copy's tokens only once the copy's key is replicated", async () => {
  const [original, copy] = [cluster('first'), cluster('second')];
  await original.clock.advance(50_000);
  const issued = [await original.issue(), await copy.issue()];
  expect(await copy.accepts(...issued)).toEqual([true, true]);
  expect(await original.accepts(...issued)).toEqual([true, false]);
  const record = (await copy.store.get(BATCH_KEYS_RECORD)) ?? new Uint8Array();
  await original.transactor.run((tx) => tx.put(BATCH_KEYS_RECORD, record));
  expect(await original.accepts(...issued)).toEqual([true, true]);
  expect(await copy.accepts(await original.issue())).toEqual([false]);
});

it('keeps existing tokens after a rotation, and rejects those that a copy issues with the old key', async () => {
  const [production, copy] = [cluster('first'), cluster('second')];
  // Like a performance secondary, the copy adds no key of its own.
  jest
    .spyOn(copy.tokens.batchKeys, 'current')
    .mockImplementation(async (tx) => (await copy.tokens.batchKeys.read(tx))[0]);
  const existing = [await production.issue(), await copy.issue()];
  await production.rotate();
  for (const { clock } of [production, copy]) await clock.advance(1);
  const later = [await production.issue(), await copy.issue()];
  await production.rotate();
  expect(await production.accepts(...existing, ...later)).toEqual([true, true, true, false]);
});

it('accepts its own token that was issued while the rotation was being committed', async () => {
  const [committed, pending] = [cluster('first'), cluster('first')];
  await committed.rotate();
  await pending.clock.advance(100);
  expect(await committed.accepts(await pending.issue())).toEqual([true]);
  await pending.clock.advance(30_000);
  expect(await committed.accepts(await pending.issue())).toEqual([false]);
});

it('finishes an interrupted revocation, and deletes its record after the token has expired', async () => {
  const { tokens, transactor, clock, store, leases, issue } = cluster('first');
  const { namespace, saltedId, expiresMs } = (await issue()).entry;
  const stored = () => store.keys({ from: 'sys/', to: '~' });
  await transactor.run((tx) => tokens.batchRevocations.revoke(tx, namespace, saltedId, expiresMs));
  tokens.activate();
  await clock.advance(3_600_000);
  expect(leases.batchScopes).toEqual([{ saltedId }]);
  expect(await stored()).toHaveLength(2);
  await clock.advance(86_400_000);
  expect(await stored()).toEqual(['sys/token/expiry-watermarks']);
  tokens.stop();
});

it('revives no revoked token when the clock is set back', async () => {
  const { tokens, transactor, clock, store, issue, accepts } = cluster('first');
  let aheadDays = 0;
  jest.spyOn(clock, 'nowMs').mockImplementation(() => clock.monotonicMs() + aheadDays * 86_400_000);
  tokens.activate();
  const revoked: CreatedToken[] = [];
  // The second is issued by the wrong clock, and the third is pruned by an earlier time than the others.
  for (const days of [0, 400, 0]) {
    aheadDays = days;
    const issued = await issue();
    expect(await accepts(issued)).toEqual([true]);
    const { namespace, saltedId, expiresMs } = issued.entry;
    await transactor.run((tx) => tokens.batchRevocations.revoke(tx, namespace, saltedId, expiresMs));
    revoked.push(issued);
    aheadDays += 3;
    await clock.advance(61_000);
  }
  aheadDays = 0;
  expect(await store.list('sys/token/batch-revoked/id/')).toHaveLength(0);
  expect(await accepts(...revoked, await issue())).toEqual([false, false, false, true]);
  tokens.stop();
});

it('revives no token whose revoked period was pruned by a wrong clock', async () => {
  const { tokens, transactor, clock, issue, accepts } = cluster('first');
  const issued = await issue();
  const { namespace, ttlSeconds } = issued.entry;
  const revokeAt = (ms: number) =>
    transactor.run((tx) =>
      tokens.batchRevocations.revokeRange(tx, namespace, '', { fromMs: ms, toMs: ms, ttlSeconds }),
    );
  await revokeAt(clock.nowMs());
  const wrong = jest.spyOn(clock, 'nowMs').mockReturnValue(clock.monotonicMs() + 3 * 86_400_000);
  await revokeAt(clock.nowMs());
  wrong.mockRestore();
  expect(await accepts(issued, await issue())).toEqual([false, true]);
});

it('does not return to its old key after a drill', async () => {
  const [production, formerPrimary] = [cluster('second'), cluster('first')];
  formerPrimary.site.isDrill = true;
  formerPrimary.tokens.activate();
  await formerPrimary.clock.advance(1);
  formerPrimary.site.isDrill = false;
  expect(await production.accepts(await formerPrimary.issue())).toEqual([false]);
  formerPrimary.tokens.stop();
});
