import type { EntityView } from '../engine.ts';
import { IdentityTexts } from './identity-values.ts';

const ann: EntityView = {
  id: 'e-1',
  name: 'ann',
  metadata: { long: 'x'.repeat(500), app: 'a*' },
  aliases: [],
  groups: [
    { id: 'g-1', name: 'Ops', metadata: { shift: 'day' } },
    { id: 'g-2', name: 'ops', metadata: { shift: 'night' } },
  ],
  policies: [],
};

describe('what a role allows by a template', () => {
  it('is nothing where a value is missing, and the first group of a name', () => {
    const identity = new IdentityTexts(ann);
    expect(identity.fill('{{ identity.entity.name }}@{{identity.groups.names.OPS.metadata.shift}}')).toBe('ann@day');
    expect(identity.fill('{{identity.entity.metadata.none}}')).toBeUndefined();
    expect(new IdentityTexts(undefined).fill('{{identity.entity.name}}')).toBeUndefined();
  });

  it('is nothing where a value would be a pattern, unless that is wanted', () => {
    const identity = new IdentityTexts(ann);
    expect(identity.fill('spiffe://x/{{identity.entity.metadata.app}}')).toBeUndefined();
    expect(identity.fill('spiffe://x/{{identity.entity.metadata.app}}', true)).toBe('spiffe://x/a*');
    expect(identity.fill('spiffe://*/{{identity.entity.name}}')).toBe('spiffe://*/ann');
  });

  it('is no text without end, all templates of a request together', () => {
    const identity = new IdentityTexts(ann);
    const half = '{{identity.entity.metadata.long}}'.repeat(120);
    expect(identity.fill(half)).toHaveLength(60_000);
    expect(() => identity.fill(half)).toThrow('expected at most 100000 characters');
  });
});
