/** Returns the paths of an entity or a group, below `identity/`. A policy rule for either holds for the object. */
export const identityPathsOf = (
  kind: 'entity' | 'group',
  { id, name }: { readonly id: string; readonly name: string },
): readonly string[] => [`${kind}/id/${id}`, `${kind}/name/${name}`];
