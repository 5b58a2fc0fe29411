import { foldName } from '@coffer/sdk';
import type { Reader, Transactor } from '@coffer/storage';
import { entityById, putEntity } from './entities.ts';
import { parseId } from './records.ts';

/** The indexes of data format 1. Their names had no order, and nothing told how many entities there are. */
const NAMES = 'sys/identity/name/';
const ALIASES = 'sys/identity/alias/';
const ALIAS_NAMES = 'sys/identity/alias-name/';

const PAGE = 128;

/** Replaces those indexes with the current ones. It resumes where an earlier attempt ended. */
export async function upgradeEntities(reader: Pick<Reader, 'keys'>, transactor: Transactor): Promise<void> {
  for (;;) {
    const keys = await reader.keys({ from: NAMES, to: `${NAMES}~`, limit: PAGE });
    if (keys.length === 0) return;
    await transactor.run(async (tx) => {
      for (const key of keys) {
        const id = await tx.getParsed(key, parseId);
        const entity = id === undefined ? undefined : await entityById(tx, id);
        tx.delete(key);
        if (!entity) continue;
        for (const alias of entity.aliases) {
          tx.delete(ALIASES + alias.id);
          const name = Buffer.from(foldName(alias.name)).toString('base64url');
          tx.delete(`${ALIAS_NAMES}${alias.mountAccessor}/${name}`);
        }
        await putEntity(tx, entity);
      }
    });
  }
}
