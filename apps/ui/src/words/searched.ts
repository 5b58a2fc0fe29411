/** The sentence for a search without a result. It repeats what was searched for. @param nouns in the plural */
export const noMatch = (nouns: string, search: string): string => `No ${nouns} match “${search.trim()}”.`;
