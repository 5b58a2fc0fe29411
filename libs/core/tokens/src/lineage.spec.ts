import { tokenKey } from './records.ts';
import { world } from './world.fixture.ts';

async function family() {
  const w = world();
  const { entry: subject } = await w.create();
  const valid = async () =>
    (await Array.fromAsync(w.tokens.descendants(subject.saltedId)))
      .filter(({ isValid }) => isValid)
      .map(({ saltedId }) => saltedId);
  const index = async () =>
    (await w.store.keys({ from: '', to: '~' })).filter((key) => /created|summary|due/.test(key));
  const untilPruned = async () => {
    w.tokens.activate();
    for (let turn = 0; turn < 5000 && (await index()).length > 0; turn++) await w.clock.advance(1);
    w.tokens.stop();
    return index();
  };
  return { ...w, subject, valid, index, untilPruned };
}

it('finds the last of 600 orphans whose creators are all revoked, and deletes the chain with it', async () => {
  const { create, tokens, subject, valid, untilPruned } = await family();
  let last = subject.saltedId;
  for (let count = 0; count < 600; count++) {
    const { entry } = await create({ creator: last });
    await tokens.revokeTree(last);
    last = entry.saltedId;
  }
  expect(await valid()).toEqual([last]);
  expect(await Array.fromAsync(tokens.formerCreators())).toContainEqual(
    expect.objectContaining({ accessor: subject.accessor }),
  );
  await tokens.revokeTree(last);
  expect(await untilPruned()).toEqual([]);
});

it('finds an orphan batch token through an expired child in another namespace, until it expires', async () => {
  const { create, tokens, clock, subject, valid, untilPruned } = await family();
  const namespace = { id: 'Ab12Cd', path: 'team/' };
  const child = await create({ parent: subject, namespace, ttlSeconds: 1 });
  const { entry } = await create({ creator: child.entry.saltedId, namespace, type: 'batch', ttlSeconds: 60 });
  tokens.activate();
  await clock.advance(1000);
  expect(await valid()).toEqual([entry.saltedId]);
  await tokens.revokeTree(subject.saltedId);
  await clock.advance(1000);
  expect(await valid()).toEqual([entry.saltedId]);
  await clock.advance(58_000);
  expect(await untilPruned()).toEqual([]);
});

it('finds children that were orphaned, and their children', async () => {
  const { create, tokens, subject, valid } = await family();
  const child = await create({ parent: subject });
  const grandchild = await create({ parent: child.entry });
  await tokens.revokeOrphan(subject.saltedId);
  expect(await valid()).toEqual([child.entry.saltedId, grandchild.entry.saltedId]);
});

it('stores nothing for logins and children', async () => {
  const now = await family();
  for (const type of ['service', 'batch'] as const) {
    await now.create({ type });
    await now.create({ type, parent: now.subject });
  }
  await now.tokens.revokeTree(now.subject.saltedId);
  expect(await now.index()).toEqual([]);
});

it('tidies the link to a token that was deleted without a revocation', async () => {
  const { create, tokens, transactor, subject, index } = await family();
  const [deleted, kept] = [await create({ creator: subject.saltedId }), await create({ creator: subject.saltedId })];
  await transactor.run((tx) => tx.delete(tokenKey(deleted.entry.saltedId)));
  await tokens.tidy(subject.namespace);
  expect(await index()).toEqual([expect.stringContaining(kept.entry.saltedId)]);
});
