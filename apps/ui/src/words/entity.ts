import { isGeneratedEntityName } from '@coffer/kernel/printed-name';

/** An entity's name with its alias names. These come first if a login generated the name, which tells nothing. */
export function entityLabel(name: string, aliases: readonly string[] = []): string {
  const others = [...new Set(aliases)].filter((alias) => alias !== name).join(', ');
  if (others === '') return name;
  return isGeneratedEntityName(name) ? `${others} (${name})` : `${name} (${others})`;
}

/** For places that show the aliases anyway: the name alone, unless a login generated it. */
export const entityTitle = ({
  name,
  aliases,
}: {
  readonly name: string;
  readonly aliases?: readonly { readonly name: string }[] | null;
}): string =>
  isGeneratedEntityName(name)
    ? entityLabel(
        name,
        aliases?.map((alias) => alias.name),
      )
    : name;
