import { hkdfSync } from 'node:crypto';
import { DATA_FORMAT_RECORD, encodeDataFormat } from '@coffer/core-records';
import { Secret, silentLog } from '@coffer/kernel';
import { settled } from '@coffer/testing';
import { TokenService } from './token-service.ts';
import { world } from './world.fixture.ts';

it.each([7, 8])(
  'a node on a database rejects a revoked token of format %d whose rows were put back',
  async (format) => {
    const { store, clock, transactor, tokens, create } = world();
    await transactor.run((tx) => tx.put(DATA_FORMAT_RECORD, encodeDataFormat(format)));
    const standby = new TokenService({
      backend: store,
      transactor,
      derive: (purpose: string, length: number) =>
        new Secret(new Uint8Array(hkdfSync('sha256', 'key', '', purpose, length))),
      clock,
      log: silentLog,
      othersWrite: true,
    } as never);
    standby.start();
    const [revoked, kept] = [await create(), await create()];
    const ops = store
      .keys({ from: '', to: '~' })
      .map((key) => ({ kind: 'put' as const, key, value: store.get(key) as Uint8Array }));
    await tokens.revokeTree(revoked.entry.saltedId);
    await settled();
    await store.write({ epoch: 1, ops });
    expect(await standby.lookup(revoked.token)).toBeUndefined();
    expect(await standby.lookup(kept.token)).toBeDefined();
  },
);
