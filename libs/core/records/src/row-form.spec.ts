import { encodeJson } from './json-record.ts';
import { RowForm } from './row-form.ts';

interface Pet {
  readonly name: string;
  readonly toys: readonly string[] | null;
  readonly chip?: { readonly number: number };
}

const form = new RowForm<Pet>(['name', 'toys']);
const textOf = (bytes: Uint8Array): string => new TextDecoder().decode(bytes);

describe('a row', () => {
  it.each<readonly [Pet, string]>([
    [{ name: 'Rex', toys: null }, 'r["Rex",null]'],
    [{ chip: { number: 7 }, toys: ['bäll'], name: '' }, 'r["",["bäll"],{"chip":{"number":7}}]'],
  ])('holds all of %j, and is no JSON', (pet, text) => {
    expect(textOf(form.encode(pet))).toBe(text);
    expect(() => JSON.parse(text) as unknown).toThrow();
    for (const bytes of [form.encode(pet), encodeJson(pet)]) {
      const read = form.parse(bytes);
      expect(read).toEqual(pet);
      expect(Object.keys(read).sort()).toEqual(Object.keys(pet).sort());
      expect([read, read.toys, read.chip].every((part) => Object.isFrozen(part))).toBe(true);
    }
  });
});
