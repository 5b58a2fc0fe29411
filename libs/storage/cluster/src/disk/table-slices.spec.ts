import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openLevel } from './open-level.ts';
import { tableSlices } from './table-slices.ts';

it("finds the first keys of tables in LevelDB's debug text", async () => {
  const folder = await mkdtemp(join(tmpdir(), 'coffer-slices-'));
  const { db } = await openLevel(folder, true);
  try {
    for (const key of ['b', 'c', 'd\u0001é']) {
      await db.put(key, Buffer.from('value'));
      await db.compactRange(key, key);
    }
    expect(tableSlices(db, 'b', 'z')).toEqual([
      ['b', 'd\u0001é'],
      ['d\u0001é', 'z'],
    ]);
  } finally {
    await db.close();
    await rm(folder, { recursive: true });
  }
});
