/* Reports the secrets that sync does not delete, because that would destroy versions by others. */
import type { Association, Copy } from './records.ts';

const NAMES_MAX = 20;

/** Whether it may have versions by others. Only stores without versions set `createdMs`. */
export const mayBeLeft = (copy: Copy): boolean =>
  copy.createdMs === undefined && Boolean(copy.isAdopted !== false || copy.wasEdited || copy.left);

/** For a removal whose result is not known yet. */
export function removalWarnings(associations: readonly Association[]): string[] {
  const names = associations
    .flatMap(({ copies }) => copies)
    .filter(mayBeLeft)
    .map(({ name }) => name);
  if (names.length === 0) return [];
  const more = names.length > NAMES_MAX ? ` and ${String(names.length - NAMES_MAX)} more` : '';
  return [
    'secrets with versions that Coffer did not write are left at the destination, where the synced value may stay ' +
      `readable: check ${names.slice(0, NAMES_MAX).join(', ')}${more}`,
  ];
}

export function leftMessage({ name, left }: Copy): string {
  const what = `"${name}" was left at the destination, because it may have versions that Coffer did not write`;
  if (!left?.isReadable)
    return `${what}; its current version is disabled or destroyed, but earlier versions may still be readable`;
  const why = left.error ?? 'the store cannot delete single versions';
  return `${what}; the synced value is still readable (${why}): replace or delete it there`;
}

/** Tells requests that wait for a removal what it has left: by then, the association's record is gone. */
export class Removals {
  readonly #watchers = new Set<{ readonly id: string; left: Copy[] }>();

  /** @returns the result of `wait`, and the copies that the removal of that association has left meanwhile */
  async watch<T>(id: string, wait: () => Promise<T>): Promise<[T, Copy[]]> {
    const watcher: { id: string; left: Copy[] } = { id, left: [] };
    this.#watchers.add(watcher);
    return [await wait().finally(() => this.#watchers.delete(watcher)), watcher.left];
  }

  report(id: string, copies: readonly Copy[]): void {
    for (const watcher of this.#watchers) if (watcher.id === id) watcher.left = copies.filter(({ left }) => left);
  }
}
