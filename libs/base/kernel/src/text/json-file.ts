/** Says what is wrong with JSON that a person saved. The web UI imports this file too, so it uses nothing of Node. */
import { printParseErrorCode, visit } from 'jsonc-parser';
import { UnreadableInputError } from './decode-text.ts';

/** Text that is not JSON. */
export class InvalidJsonError extends UnreadableInputError {
  override readonly name = 'InvalidJsonError';
}

const TYPOGRAPHIC_QUOTE = /[‘’‚“”„«»]/;
const STRAIGHTEN_QUOTES = 'typographic quotes are not allowed: use straight double quotes';

/** What editors, chats and other formats put into a file, by the text that it begins with. */
const STRAY_TEXTS: readonly (readonly [start: RegExp, cause: string])[] = [
  [/^(```|~~~)/, 'a code fence of Markdown is not allowed: remove its lines'],
  [/^(\/\/|\/\*|#)/, 'JSON has no comments: remove them'],
  [new RegExp(`^${TYPOGRAPHIC_QUOTE.source}`), STRAIGHTEN_QUOTES],
  [/^'/, 'single quotes are not allowed: use double quotes'],
  [/^(?! )[\p{Z}\p{Cf}]/u, 'an invisible character, such as a no-break space, is not allowed: remove it'],
];

/** By the parser's code. */
const CAUSES: Readonly<Record<string, string>> = {
  InvalidNumberFormat: 'the number is invalid',
  UnexpectedEndOfNumber: 'the number is incomplete',
  PropertyNameExpected: 'expected a name in double quotes',
  ValueExpected: 'expected a value',
  ColonExpected: 'expected a colon',
  CommaExpected: 'expected a comma',
  CloseBraceExpected: 'expected a comma or }',
  CloseBracketExpected: 'expected a comma or ]',
  EndOfFileExpected: 'expected the end of the text after the first value',
  UnexpectedEndOfString: 'the string does not end on its line: close it, or write a line break as \\n',
  InvalidUnicode: 'the string has a \\u without four hexadecimal digits',
  InvalidEscapeCharacter: 'the string has an invalid escape: write a backslash as \\\\',
  InvalidCharacter: 'the string has a control character: write a tab as \\t',
};
const UNEXPECTED_TEXT = 'unexpected text: names and strings need double quotes';

interface Fault {
  readonly offset: number;
  readonly cause: string;
}

/** The cause, if a text that a parser has rejected at this offset goes on with a common mistake. */
export function strayTextAt(text: string, offset: number): string | undefined {
  const rest = text.slice(offset, offset + 3);
  return STRAY_TEXTS.find(([start]) => start.test(rest))?.[1];
}

/** @param offset where the parser found the error with this code */
function faultAt(text: string, offset: number, code: string): Fault {
  const stray = strayTextAt(text, offset);
  if (stray !== undefined) return { offset, cause: stray };
  const before = text.slice(0, offset).trimEnd();
  if (offset === text.length) return { offset: before.length, cause: 'the text ends too early' };
  if (before.endsWith(',') && ['}', ']'].includes(text.charAt(offset)))
    return { offset: before.length - 1, cause: 'a comma after the last item is not allowed: remove it' };
  // A typographic quote closes no string, so the parser fails somewhere else on its line.
  const [line = ''] = text.slice(text.lastIndexOf('\n', offset) + 1).split('\n', 1);
  const isQuoteAtFault = ['UnexpectedEndOfString', 'InvalidSymbol'].includes(code) && TYPOGRAPHIC_QUOTE.test(line);
  return { offset, cause: isQuoteAtFault ? STRAIGHTEN_QUOTES : (CAUSES[code] ?? UNEXPECTED_TEXT) };
}

function firstFault(text: string): Fault | undefined {
  let fault: Fault | undefined;
  try {
    visit(
      text,
      { onError: (code, offset) => (fault ??= faultAt(text, offset, printParseErrorCode(code))) },
      { disallowComments: true },
    );
  } catch (error) {
    // This parser is recursive, so it finds no fault beyond a very deep nesting.
    if (!(error instanceof RangeError)) throw error;
  }
  return fault;
}

/**
 * Describes a text that `JSON.parse` has rejected, with its line, column and cause. It quotes nothing, whereas the
 * message of `JSON.parse` may quote a secret.
 */
export function describeInvalidJson(text: string): string {
  const fault = firstFault(text);
  if (!fault) return 'not valid JSON';
  const lines = text.slice(0, fault.offset).split(/\r\n?|\n/);
  const column = (lines.at(-1) ?? '').length + 1;
  return `not valid JSON at line ${String(lines.length)}, column ${String(column)}: ${fault.cause}`;
}

/**
 * Parses JSON that a person saved.
 *
 * @param file named in errors
 * @throws InvalidJsonError
 */
export function parseJsonFile(text: string, file?: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw new InvalidJsonError(describeInvalidJson(text), file);
  }
}
