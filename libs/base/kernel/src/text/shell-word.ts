/** Quotes a text as one word for a POSIX shell, if it needs that. */
export const shellWord = (text: string): string =>
  /^[\w./=:-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
