import { of, ofText } from '../define.ts';
import type { Functions } from '../define.ts';
import { lower, upper } from '../text.ts';

const DOTS = '...';

/** At most `width` bytes, among which is the one at `offset`, with dots for what is left out. */
function abbreviated(text: string, offset: number, width: number): string {
  if (text.length <= width) return text;
  const start = Math.min(offset, text.length - (width - DOTS.length));
  if (start <= DOTS.length + 1) return text.slice(0, width - DOTS.length) + DOTS;
  return DOTS + abbreviated(text.slice(start), 0, width - DOTS.length);
}

/** Breaks lines at spaces. @param cutsWords whether a word that is longer than a line is broken, too */
function wrapped(text: string, length: bigint, lineEnd: string, cutsWords: boolean): string {
  const width = Math.max(Number(length), 1);
  const lines: string[] = [];
  let rest = text;
  while (rest.length > width) {
    if (rest.startsWith(' ')) {
      rest = rest.slice(1);
      continue;
    }
    const before = rest.lastIndexOf(' ', width);
    const space = before === -1 && !cutsWords ? rest.indexOf(' ') : before;
    if (space === -1 && !cutsWords) break;
    lines.push(rest.slice(0, space === -1 ? width : space));
    rest = rest.slice(space === -1 ? width : space + 1);
  }
  return [...lines, rest].join(lineEnd);
}

/** Letters that have a case or could have one: ideographs are none. */
const SMALL = String.raw`[\p{L}--\p{Lu}--\p{Script=Han}]`;
/** `HTTPServer` is `HTTP` and `Server`. */
const WORD = new RegExp(
  [
    String.raw`(?<connector>[\-_\s]+)`,
    String.raw`(?<punctuation>\p{P}+)`,
    String.raw`(?<number>\p{N}+)`,
    String.raw`(?<capital>\p{Lu}${SMALL}+|\p{Lu}+(?!${SMALL}))`,
    `(?<small>${SMALL}+)`,
    String.raw`(?<other>[^\p{P}\p{N}\p{Lu}\s${SMALL}]+)`,
  ].join('|'),
  'gv',
);

/** A number belongs to the word before it (`Bld4Floor`), unless small letters follow it (`http2xx`). */
function joined(text: string, connector: string): string {
  const words = [...text.matchAll(WORD)].map(({ 0: word, groups = {} }) => ({
    word,
    kind: Object.keys(groups).find((name) => groups[name] !== undefined) ?? '',
  }));
  let isInNumber = false;
  const parts = words.map(({ word, kind }, at) => {
    const before = words[at - 1]?.kind ?? 'connector';
    const goesOn = isInNumber && (kind === 'small' || kind === 'number');
    isInNumber = goesOn || kind === 'number';
    if (kind === 'connector') return connector.repeat([...word].length);
    const isSuffix = kind === 'number' && words[at + 1]?.kind !== 'small';
    const isApart =
      !goesOn && !isSuffix && kind !== 'punctuation' && before !== 'connector' && before !== 'punctuation';
    return (isApart ? connector : '') + lower(word);
  });
  return parts.join('');
}

/** One connector between two words goes, and each word begins with a capital, whose run of capitals turns small. */
const camelCased = (text: string): string =>
  /^[-_\s]+$/.test(text)
    ? text + text.slice(-1)
    : text.replace(/(?<=[^-_\s][-_\s]*)[-_\s](?=[^-_\s])|[^-_\s]+/gu, (word) =>
        /^[-_\s]/.test(word)
          ? ''
          : word.replace(
              /^(.)((?<=\p{Lu})\p{Lu}*)?/u,
              (_all, first: string, run = '') => upper(first) + lower(String(run)),
            ),
      );

/**
 * The functions of sprig that work on words. Libraries for JavaScript split words by other rules, above all around
 * digits, and the names in a file must not change with the agent that renders it.
 */
export const SPRIG_WORDS: Functions = {
  abbrev: of(['int', 'string'], (width, text) => (width < 4n ? text : abbreviated(text, 0, Number(width)))),
  abbrevboth: of(['int', 'int', 'string'], (offset, width, text) =>
    width < 4n || (offset > 0n && width < 7n) ? text : abbreviated(text, Number(offset), Number(width)),
  ),
  camelcase: ofText(1, camelCased),
  initials: ofText(1, (text) => text.match(/(?<!\S)\S/gu)?.join('') ?? ''),
  kebabcase: ofText(1, (text) => joined(text, '-')),
  snakecase: ofText(1, (text) => joined(text, '_')),
  swapcase: ofText(1, (text) =>
    text.replace(/\p{L}/gu, (letter) => (/\p{Ll}/u.test(letter) ? upper(letter) : lower(letter))),
  ),
  wrap: of(['int', 'string'], (length, text) => wrapped(text, length, '\n', false)),
  wrapWith: of(['int', 'string', 'string'], (length, lineEnd, text) => wrapped(text, length, lineEnd || '\n', true)),
};
