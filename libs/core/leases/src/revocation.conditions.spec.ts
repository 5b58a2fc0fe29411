import { jest } from '@jest/globals';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import { SHOP, leaseWorld } from './lease-world.fixture.ts';
import { irrevocableKey } from './records.ts';
import { revocationFailing, revocationUnconfirmed } from './revocation.conditions.ts';
import { putUnconfirmed } from './unconfirmed-revocations.ts';

it('the next leader finds a failed revocation before it is irrevocable', async () => {
  const { store, transactor, grant, leases, faults } = leaseWorld();
  const { leaseId } = await grant('ann', 60, { namespace: SHOP });
  faults.revoke = 1;
  await expect(leases.revoke(SHOP, leaseId, { sync: true })).rejects.toThrow('down');
  const next = leaseWorld(store).leases;
  expect(await revocationFailing.detect(next, ROOT_NAMESPACE)).toHaveLength(1);
  await transactor.run((tx) => tx.put(irrevocableKey(SHOP.id, leaseId), new Uint8Array()));
  expect(await revocationFailing.detect(next, ROOT_NAMESPACE)).toMatchObject([
    { namespace: SHOP, path: 'database/creds/r' },
  ]);
});

it('reads an empty index again only after a change, and finds the role behind a large one', async () => {
  const { store, transactor, leases } = leaseWorld();
  const messages = async (): Promise<string[]> =>
    (await revocationUnconfirmed.detect(leases, ROOT_NAMESPACE)).map(({ message }) => message);
  await messages();
  const keys = jest.spyOn(store, 'keys');
  expect([await messages(), keys.mock.calls]).toEqual([[], []]);
  const ids = [...Array.from({ length: 101 }, (_, at) => `db/a/${String(at)}`), 'db/b/1'];
  await transactor.run((tx) => ids.forEach((id) => putUnconfirmed(tx, { namespaceId: SHOP.id, id }, 'moved')));
  expect(await messages()).toEqual([
    'Revocation is unconfirmed for at least 100 of the leases of db/a.',
    'Revocation is unconfirmed for 1 of the leases of db/b.',
  ]);
});
