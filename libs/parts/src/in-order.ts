import { assert } from '@coffer/kernel';

interface Named {
  readonly name: string;
  readonly needs: readonly string[];
}

/**
 * Each part after those that it needs.
 *
 * @throws AssertionFailure where one is missing, or where parts need each other in a circle
 */
export function inOrder<P extends Named>(parts: readonly P[]): readonly P[] {
  const sorted: P[] = [];
  const visit = (part: P, path: readonly string[]): void => {
    assert(!path.includes(part.name), `parts do not need each other in a circle (${[...path, part.name].join(', ')})`);
    if (sorted.includes(part)) return;
    for (const need of part.needs) {
      const other = parts.find(({ name }) => name === need);
      assert(other !== undefined, `the part ${need}, which ${part.name} needs, is in the list`);
      visit(other, [...path, part.name]);
    }
    sorted.push(part);
  };
  for (const part of parts) visit(part, []);
  return sorted;
}
