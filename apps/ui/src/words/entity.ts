/** An entity's name with its alias names: one that a login created has a generated name, which tells nothing. */
export function entityLabel(name: string, aliases: readonly string[] = []): string {
  const others = [...new Set(aliases)].filter((alias) => alias !== name);
  return others.length === 0 ? name : `${name} (${others.join(', ')})`;
}
