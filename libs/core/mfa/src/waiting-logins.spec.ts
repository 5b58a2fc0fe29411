import type { ProvenLogin } from '@coffer/core-api';
import { systemRandom } from '@coffer/kernel';
import { TestStore } from '@coffer/testing';
import { addWaiting, findWaiting } from './waiting-logins.ts';

it("keeps a tenant's waiting login while another tenant fills the slots that they share", async () => {
  const transactor = new TestStore().transactor();
  const add = (path: string, nowMs: number) => {
    // The same entity id stands for two ids with the same hash prefix.
    const proven = { entityId: 'same', login: {}, mount: { namespace: { path } } } as ProvenLogin;
    return transactor.run((tx) => addWaiting(tx, proven, systemRandom, nowMs));
  };
  const { id } = await add('blue/', 0);
  for (let at = 1; at <= 40; at++) await add(`red/${String(at)}/`, at);
  expect(await transactor.run((tx) => findWaiting(tx, id, 50))).toMatchObject({ id });
});
