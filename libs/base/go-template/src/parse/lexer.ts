import { fromBytesText } from '../bytes-text.ts';

export type TokenKind =
  | 'text'
  | 'left'
  | 'right'
  | 'name'
  | 'keyword'
  | 'field'
  | 'variable'
  | 'dot'
  | 'nil'
  | 'bool'
  | 'number'
  | 'character'
  | 'string'
  | 'raw'
  | 'sign'
  | 'end';

export interface Token {
  readonly kind: TokenKind;
  /** As it stands in the template. */
  readonly text: string;
  readonly at: number;
  readonly end: number;
  /** Blanks stand before it: they separate arguments. */
  readonly spaced: boolean;
}

const KEYWORDS = new Set(['block', 'break', 'continue', 'define', 'else', 'end', 'if', 'range', 'template', 'with']);
const BLANK = ' \t\r\n';

const UNSIGNED =
  /(?:0[xX][\da-fA-F_]*(?:\.[\da-fA-F_]*)?(?:[pP][+-]?[\d_]*)?|0[oO][0-7_]*(?:\.[0-7_]*)?|0[bB][01_]*(?:\.[01_]*)?|(?:\d[\d_]*(?:\.[\d_]*)?|\.\d[\d_]*)(?:[eE][+-]?[\d_]*)?)/
    .source;

/** What may stand in an action, in the order in which it is looked for. */
const PATTERNS: readonly (readonly [TokenKind, RegExp])[] = [
  ['sign', /:=|[=|(),]/y],
  ['string', /"(?:\\[^\n]|[^"\\\n])*"/y],
  ['raw', /`[^`]*`/y],
  ['character', /'(?:\\[^\n]|[^'\\\n])*'/y],
  ['variable', /\$[\w\x80-\xff]*/y],
  ['field', /\.[A-Za-z_\x80-\xff][\w\x80-\xff]*/y],
  ['number', new RegExp(`[+-]?${UNSIGNED}(?:(?:[+-]${UNSIGNED})?i)?`, 'y')],
  ['dot', /\./y],
  ['name', /[\w\x80-\xff]+/y],
];
/** These end where a blank, a dot, a sign or the end of the action follows. */
const WORDS = new Set<TokenKind>(['variable', 'field', 'name']);

/**
 * Splits a template of Go's `text/template` into tokens, one at a time.
 *
 * @see https://pkg.go.dev/text/template#hdr-Text_and_spaces
 */
export class Lexer {
  readonly #source: string;
  readonly #left: string;
  readonly #right: string;
  /** @throws always */
  readonly #fail: (reason: string, at: number) => never;
  #at = 0;
  #depth = 0;
  #inAction = false;

  constructor(
    source: string,
    delimiters: { readonly left: string; readonly right: string },
    fail: (reason: string, at: number) => never,
  ) {
    this.#source = source;
    this.#left = delimiters.left;
    this.#right = delimiters.right;
    this.#fail = fail;
  }

  next(): Token {
    return this.#inAction ? this.#inner() : this.#text();
  }

  #token(kind: TokenKind, at: number, end: number, spaced = false): Token {
    return { kind, text: this.#source.slice(at, end), at, end, spaced };
  }

  /** Texts up to the next action. Those around comments are texts of their own. */
  #text(): Token {
    for (;;) {
      const at = this.#at;
      const open = this.#source.indexOf(this.#left, at);
      if (open === -1) {
        this.#at = this.#source.length;
        return this.#token(at < this.#at ? 'text' : 'end', at, this.#at);
      }
      const trims = this.#isTrimMark(open + this.#left.length, 'left');
      const end = trims ? this.#backOverBlanks(open, at) : open;
      if (end > at) {
        this.#at = open;
        return this.#token('text', at, end);
      }
      const inner = open + this.#left.length + (trims ? 2 : 0);
      this.#at = inner;
      if (!this.#source.startsWith('/*', inner)) {
        this.#inAction = true;
        this.#depth = 0;
        return this.#token('left', open, inner);
      }
      this.#skipComment(inner);
    }
  }

  #skipComment(at: number): void {
    const end = this.#source.indexOf('*/', at + 2);
    if (end === -1) this.#fail('unclosed comment', at);
    this.#at = end + 2;
    if (!this.#closes()) this.#fail('comment ends before closing delimiter', at);
    this.#close();
  }

  /** `{{- ` and ` -}}`: the blank belongs to the mark. */
  #isTrimMark(at: number, side: 'left' | 'right'): boolean {
    const [mark, blank] = side === 'left' ? [at, at + 1] : [at + 1, at];
    return this.#source[mark] === '-' && blank < this.#source.length && BLANK.includes(this.#source[blank] ?? '');
  }

  #backOverBlanks(from: number, least: number): number {
    let at = from;
    while (at > least && BLANK.includes(this.#source[at - 1] ?? '')) at--;
    return at;
  }

  #overBlanks(from: number): number {
    let at = from;
    while (at < this.#source.length && BLANK.includes(this.#source[at] ?? '')) at++;
    return at;
  }

  #closes(): boolean {
    return (
      this.#source.startsWith(this.#right, this.#at) ||
      (this.#isTrimMark(this.#at, 'right') && this.#source.startsWith(this.#right, this.#at + 2))
    );
  }

  /** Goes behind the end of the action. */
  #close(): void {
    const trims = !this.#source.startsWith(this.#right, this.#at);
    this.#at += this.#right.length + (trims ? 2 : 0);
    if (trims) this.#at = this.#overBlanks(this.#at);
    this.#inAction = false;
  }

  #inner(): Token {
    const before = this.#at;
    // The last blank may belong to ` -}}`.
    while (!this.#closes() && BLANK.includes(this.#source[this.#at] ?? 'x')) this.#at++;
    const at = this.#at;
    const spaced = at > before;
    if (this.#closes()) {
      if (this.#depth > 0) this.#fail('unclosed left paren', at);
      const end = at + (this.#source.startsWith(this.#right, at) ? 0 : 2) + this.#right.length;
      this.#close();
      return this.#token('right', at, end, spaced);
    }
    if (at >= this.#source.length) this.#fail('unclosed action', at);
    for (const [kind, pattern] of PATTERNS) {
      pattern.lastIndex = at;
      const text = pattern.exec(this.#source)?.[0];
      if (text !== undefined) return this.#found(kind, text, spaced);
    }
    return this.#fail(this.#stray(at), at);
  }

  #found(kind: TokenKind, text: string, spaced: boolean): Token {
    const at = this.#at;
    this.#at += text.length;
    if (text === '(') this.#depth++;
    if (text === ')' && --this.#depth < 0) this.#fail('unexpected right paren', at);
    if (WORDS.has(kind)) this.#checkWord(text, at);
    if (kind === 'number' && /[\w\x80-\xff]/.test(this.#source[this.#at] ?? ''))
      this.#fail(`bad number syntax: ${JSON.stringify(text + (this.#source[this.#at] ?? ''))}`, at);
    return this.#token(kind === 'name' ? kindOfName(text) : kind, at, this.#at, spaced);
  }

  #checkWord(text: string, at: number): void {
    const word = fromBytesText(text.replace(/^[.$]/, ''));
    const stray = [...word].find((character) => !/[\p{L}\p{Nd}_]/u.test(character));
    if (stray !== undefined) this.#fail(`unexpected ${JSON.stringify(stray)} in a name`, at);
    const next = this.#source[this.#at];
    if (next === undefined || `${BLANK}.,|:()`.includes(next) || this.#source.startsWith(this.#right, this.#at)) return;
    this.#fail(`unexpected ${JSON.stringify(next)} after ${JSON.stringify(fromBytesText(text))}`, this.#at);
  }

  #stray(at: number): string {
    const character = this.#source[at] ?? '';
    if (character === '"') return 'unterminated quoted string';
    if (character === '`') return 'unterminated raw quoted string';
    if (character === "'") return 'unterminated character constant';
    if (character === ':') return 'expected :=';
    return `unexpected ${JSON.stringify(fromBytesText(character))} in an action`;
  }
}

function kindOfName(text: string): TokenKind {
  if (KEYWORDS.has(text)) return 'keyword';
  if (text === 'nil') return 'nil';
  return text === 'true' || text === 'false' ? 'bool' : 'name';
}
