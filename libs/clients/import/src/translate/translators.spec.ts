import { Entries } from './entries.ts';
import type { Found } from './found.ts';
import type { OldMount } from './mount.ts';
import { Moved } from './moved.ts';
import { MOUNT_TRANSLATORS } from './translators.ts';

/** One for each loop of a translator over what it finds. */
const LISTED = ['certs/01', 'config/issuer/1', 'key/a', 'own/metadata/a', 'packer/buckets/1', 'role/a', 'user/a'];

describe('translators', () => {
  it.each(MOUNT_TRANSLATORS.flatMap(({ types, translate }) => types.map((type) => ({ type, translate }))))(
    'pass over entries of $type that vanished since they were listed',
    async ({ type, translate }) => {
      const source = { keys: LISTED, get: () => Promise.resolve(undefined), close: () => Promise.resolve() };
      const mount = { table: 'mounts', path: 'a/', type, backend_aware_uuid: 'own', options: { version: '2' } };
      const found: Found[] = [];
      const entries = new Entries(source);
      for await (const one of translate(entries, mount as unknown as OldMount, new Moved(), entries)) found.push(one);
      expect(found).toEqual([]);
    },
  );
});
