import { versionOf } from '../run/objects.ts';
import { makeMount } from './make-mount.ts';
import type { OldMount } from './mount.ts';

describe('makeMount', () => {
  it('sends the type name of the source, and keeps the journal entry that release 0.3 wrote for generic', () => {
    const stepOf = (type: string) =>
      makeMount({ table: 'mounts', path: 'a/', uuid: 'u', type, config: {} } as OldMount);
    expect(stepOf('generic')).toMatchObject({ overrides: { type: 'generic' }, generation: 'u 1' });
    expect(versionOf(stepOf('generic'), JSON.stringify)).toBe(versionOf(stepOf('kv'), JSON.stringify));
  });
});
