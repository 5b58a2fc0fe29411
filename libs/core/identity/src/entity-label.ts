/* The web UI labels an entity by its name and its aliases: `Ann Lee (ann, ann@example.com)`. */
import type { StoredEntity } from './records.ts';

/** Undefined for a text that is no label. */
export const nameInLabel = (text: string): string | undefined => /^(.+) \([^()]+\)$/.exec(text)?.[1];

/** Whether the text has the entity's name, and only aliases of that entity. */
export function isLabelOf({ name, aliases }: StoredEntity, text: string): boolean {
  if (nameInLabel(text) !== name) return false;
  const listed = text.slice(`${name} (`.length, -1).split(', ');
  return listed.every((each) => aliases.some((alias) => (alias.displayName ?? alias.name) === each));
}
