/** A word of an unfinished command line. */
export interface ShellWord {
  readonly typed: string;
  /** Without quotes and escapes. Nothing is expanded. */
  readonly text: string;
  readonly hasOpenQuote: boolean;
}

/** Splits as a POSIX shell does. The last word is the one at the cursor, and may be empty. */
export function shellWords(line: string): readonly ShellWord[] {
  const words: ShellWord[] = [];
  let [typed, text, quote, isEscaped] = ['', '', '', false];
  for (const char of line.replaceAll('\\\n', '')) {
    if (!isEscaped && quote === '' && ' \t\n'.includes(char)) {
      if (typed !== '') words.push({ typed, text, hasOpenQuote: false });
      [typed, text] = ['', ''];
      continue;
    }
    typed += char;
    if (isEscaped) [text, isEscaped] = [text + char, false];
    else if (char === '\\' && quote !== "'") isEscaped = true;
    else if (char === quote) quote = '';
    else if (quote === '' && `'"`.includes(char)) quote = char;
    else text += char;
  }
  return [...words, { typed, text, hasOpenQuote: quote !== '' }];
}

/**
 * The lines that make a shell insert candidates as plain text. Those that it cannot take safely are left out.
 *
 * @param candidates each begins with the word's text
 * @param replaced the end of the typed word that the shell replaces: bash keeps all up to a quote, `=` or `:`
 */
export function shellReplies(
  shell: 'bash' | 'zsh' | 'fish',
  word: ShellWord,
  candidates: readonly string[],
  replaced = word.typed,
): readonly string[] {
  // Bash joins a reply that ends in a backslash with the next one.
  const printable = candidates.filter((candidate) => !/[\p{C}\p{Zl}\p{Zp}\\]/u.test(candidate));
  // Only fish escapes what it inserts, except for a leading tilde.
  if (shell === 'fish') return printable.filter((candidate) => !candidate.startsWith('~'));
  const start = replaced.replace(/\\$/, '');
  const replies = printable.flatMap((candidate) => {
    const rest = candidate.slice(word.text.length);
    if (word.hasOpenQuote) return /['"$`!]/.test(rest) ? [] : [start + rest];
    return [start + rest.replace(/[^\w/.,+\-\P{ASCII}]/gu, '\\$&')];
  });
  // zsh's emulation of bash splits replies at spaces, escaped or not.
  if (shell === 'zsh') return replies.filter((reply) => !reply.includes(' '));
  // Bash ends the word after a single reply, but a folder goes on.
  const [only] = replies;
  return replies.length === 1 && only?.endsWith('/') ? [only, `${only} `] : replies;
}
