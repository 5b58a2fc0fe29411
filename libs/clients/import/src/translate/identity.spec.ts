import { message } from '../source/old-server.fixture.ts';
import { Entries } from './entries.ts';
import type { Step } from './found.ts';
import { identity } from './identity.ts';
import type { OldMount } from './mount.ts';
import { Moved } from './moved.ts';

const LAYERS = 30;

/** `a3` and `b3` are members of both `a2` and `b2`. */
function layered(): readonly Uint8Array[] {
  return Array.from({ length: LAYERS }, (_, layer) =>
    ['a', 'b'].map((name) => {
      const parents = layer === 0 ? [] : ['a', 'b'].map((parent) => `${parent}${String(layer - 1)}`);
      return message({ 1: name + String(layer), 2: name, 4: parents, 12: 'internal' });
    }),
  ).flat();
}

describe('groups of another server', () => {
  it('come after their members, however many ways lead to them', async () => {
    const bucket = message({ 2: layered().map((group) => message({ 2: message({ 2: group }) })) });
    const source = {
      keys: ['packer/group/buckets/1'],
      get: () => Promise.resolve(bucket),
      close: () => Promise.resolve(),
    };
    const made: string[] = [];
    const entries = new Entries(source);
    for await (const found of identity.translate(entries, {} as OldMount, new Moved(), entries)) {
      const { id, member_group_ids: members } = (found as Step).body as { id: string; member_group_ids: string[] };
      expect(made).toEqual(expect.arrayContaining(members));
      expect(members).toHaveLength(id.endsWith(String(LAYERS - 1)) ? 0 : 2);
      made.push(id);
    }
    expect(made).toHaveLength(2 * LAYERS);
  });
});
