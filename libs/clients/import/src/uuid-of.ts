/** An ID of a child namespace may end with the namespace's ID, which is another in Coffer. */
export const uuidOf = (id: string): string => id.replace(/\..*/, '');
