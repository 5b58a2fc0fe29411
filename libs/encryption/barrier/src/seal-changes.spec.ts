import { WatchedBackend, initializeUnsealed, makeNode, reshare } from './world.fixture.ts';

it('rejects a rekey during a restore, and accepts one after the restore has failed', async () => {
  const { seal } = makeNode(new WatchedBackend());
  await initializeUnsealed(seal, { secretShares: 1, secretThreshold: 1 });
  await expect(seal.changes.suspendedDuring(() => reshare(seal, 3, 2))).rejects.toThrow('a snapshot is being restored');
  expect(await seal.config()).toMatchObject({ shares: 1 });
  await reshare(seal, 3, 2);
  expect(await seal.config()).toMatchObject({ shares: 3 });
});
