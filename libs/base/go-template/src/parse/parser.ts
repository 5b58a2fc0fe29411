import { fromBytesText } from '../bytes-text.ts';
import { TemplateError } from '../template-error.ts';
import { characterOf, numberOf, unquoted } from './constants.ts';
import { Lexer } from './lexer.ts';
import type { Token } from './lexer.ts';
import { placeOf } from './place.ts';
import type { Command, Node, Operand, Pipeline } from './tree.ts';

/** What a template is read with. */
export interface ParseOptions {
  /** Named in errors; '' leaves places out of them. */
  readonly name: string;
  /** Is asked about each name that the text uses as a function. */
  readonly isFunction: (name: string) => boolean;
  readonly delimiters: { readonly left: string; readonly right: string };
}

/** All templates of a text by their names; '' is the text itself. */
export type Templates = ReadonlyMap<string, readonly Node[]>;

/** Deeper ones would fill the stack. */
const DEPTH_MAX = 1000;

/**
 * Reads a template of Go's `text/template`.
 *
 * @param source in bytes (`toBytesText`)
 * @throws TemplateError with the place
 * @see https://pkg.go.dev/text/template
 */
export function parse(source: string, options: ParseOptions): Templates {
  return new Parser(source, options).all();
}

const OPERANDS = new Set(['name', 'field', 'variable', 'dot', 'nil', 'bool', 'number', 'character', 'string', 'raw']);

class Parser {
  readonly #source: string;
  readonly #options: ParseOptions;
  readonly #lexer: Lexer;
  readonly #templates = new Map<string, readonly Node[]>();
  /** Tokens that were looked at, next first. */
  readonly #ahead: Token[] = [];
  #variables = ['$'];
  #ranges = 0;
  #depth = 0;

  constructor(source: string, options: ParseOptions) {
    this.#source = source;
    this.#options = options;
    this.#lexer = new Lexer(source, options.delimiters, (reason, at) => this.#fail(reason, at));
  }

  all(): Templates {
    const { nodes, end } = this.#nodes(true);
    if (end.kind !== 'end') this.#fail(`unexpected {{${end.text}}}`, end.at);
    this.#define('', nodes, 0);
    return this.#templates;
  }

  #fail(reason: string, at: number): never {
    throw new TemplateError(reason, this.#options.name, placeOf(this.#source, at));
  }

  #peek(ahead = 0): Token {
    while (this.#ahead.length <= ahead) this.#ahead.push(this.#lexer.next());
    return this.#ahead[ahead] as Token;
  }

  #next(): Token {
    const token = this.#peek();
    this.#ahead.shift();
    return token;
  }

  #unexpected({ kind, text, at }: Token, where: string): never {
    const shown =
      kind === 'end' ? 'end of the template' : kind === 'right' ? text.trim() : JSON.stringify(fromBytesText(text));
    return this.#fail(`unexpected ${shown} in ${where}`, at);
  }

  #expectRight(where: string): Token {
    const token = this.#next();
    return token.kind === 'right' ? token : this.#unexpected(token, where);
  }

  /** Up to the `else` or `end` that closes them, whose keyword is taken, or to the end of all. */
  #nodes(isTop = false): { readonly nodes: readonly Node[]; readonly end: Token } {
    const nodes: Node[] = [];
    if (++this.#depth > DEPTH_MAX) this.#fail('actions are nested too deeply', this.#peek().at);
    for (;;) {
      const token = this.#next();
      if (token.kind === 'end') {
        if (!isTop) this.#fail('unexpected end of the template: {{end}} is missing', token.at);
        return { nodes, end: token };
      }
      if (token.kind === 'text') {
        nodes.push({ kind: 'text', text: token.text, at: token.at, end: token.end });
        continue;
      }
      const { kind, text } = this.#peek();
      if (kind === 'keyword' && (text === 'else' || text === 'end')) {
        this.#depth--;
        return { nodes, end: this.#next() };
      }
      if (isTop && kind === 'keyword' && text === 'define') this.#definition();
      else nodes.push(this.#action());
    }
  }

  #action(): Node {
    const first = this.#peek();
    if (first.kind === 'keyword') return this.#control(this.#next());
    const pipeline = this.#pipeline('command', 'right');
    return { kind: 'action', pipeline, at: first.at, end: pipeline.end };
  }

  #control(keyword: Token): Node {
    const { text, at } = keyword;
    if (text === 'if' || text === 'with' || text === 'range') return this.#branches(text, at);
    if (text === 'template' || text === 'block') return this.#template(text, at);
    if (text === 'break' || text === 'continue') {
      const { end } = this.#expectRight(`{{${text}}}`);
      if (this.#ranges === 0) this.#fail(`{{${text}}} outside {{range}}`, at);
      return { kind: text, at, end };
    }
    return this.#unexpected(keyword, 'command');
  }

  #branches(kind: 'if' | 'with' | 'range', at: number): Node {
    const outer = this.#variables.length;
    const pipeline = this.#pipeline(kind, 'right');
    if (kind === 'range') this.#ranges++;
    const { nodes: body, end } = this.#nodes();
    if (kind === 'range') this.#ranges--;
    const otherwise = end.text === 'else' ? this.#otherwise(kind) : [];
    if (end.text === 'end') this.#expectRight('end');
    this.#variables.length = outer;
    return { kind, pipeline, body, otherwise, at, end: pipeline.end };
  }

  /** `{{else if x}}` is `{{else}}{{if x}}` with one `{{end}}` for both. */
  #otherwise(kind: 'if' | 'with' | 'range'): readonly Node[] {
    const next = this.#peek();
    if (next.kind === 'keyword' && next.text === kind && kind !== 'range') {
      this.#next();
      return [this.#branches(kind, next.at)];
    }
    this.#expectRight('else');
    const { nodes, end } = this.#nodes();
    if (end.text !== 'end') this.#fail('expected {{end}}, found {{else}}', end.at);
    this.#expectRight('end');
    return nodes;
  }

  #template(keyword: 'template' | 'block', at: number): Node {
    const name = this.#templateName(`${keyword} clause`);
    const isAlone = keyword === 'template' && this.#peek().kind === 'right';
    const pipeline = isAlone ? undefined : this.#pipeline(`${keyword} clause`, 'right');
    const { end } = isAlone ? this.#next() : { end: pipeline?.end ?? at };
    if (keyword === 'block') this.#body(name, at);
    return { kind: 'template', name, pipeline, at, end };
  }

  #definition(): void {
    const { at } = this.#next();
    const name = this.#templateName('define clause');
    this.#expectRight('define clause');
    this.#body(name, at);
  }

  /** Variables and loops around it do not reach into it. */
  #body(name: string, at: number): void {
    const [variables, ranges] = [this.#variables, this.#ranges];
    [this.#variables, this.#ranges] = [['$'], 0];
    const { nodes, end } = this.#nodes();
    if (end.text !== 'end') this.#fail(`unexpected {{else}} in ${JSON.stringify(fromBytesText(name))}`, end.at);
    this.#expectRight('end');
    [this.#variables, this.#ranges] = [variables, ranges];
    this.#define(name, nodes, at);
  }

  /** An empty template gives way to another of its name. */
  #define(name: string, nodes: readonly Node[], at: number): void {
    const known = this.#templates.get(name);
    if (known && !isEmpty(known)) {
      if (!isEmpty(nodes)) this.#fail(`multiple definition of template ${JSON.stringify(fromBytesText(name))}`, at);
      return;
    }
    this.#templates.set(name, nodes);
  }

  #templateName(where: string): string {
    const token = this.#next();
    if (token.kind !== 'string' && token.kind !== 'raw') this.#unexpected(token, where);
    return this.#unquoted(token);
  }

  #unquoted({ text, at }: Token): string {
    return unquoted(text) ?? this.#fail(`invalid escape in ${fromBytesText(text)}`, at);
  }

  #pipeline(where: string, closing: 'right' | ')'): Pipeline {
    const { at } = this.#peek();
    const declared = this.#declared(where);
    const commands: Command[] = [];
    for (;;) {
      const token = this.#peek();
      if (token.kind === closing || token.text === closing) {
        this.#next();
        if (commands.length === 0) this.#fail(`missing value for ${where}`, token.at);
        this.#checkStages(commands);
        return { ...declared, commands, at, end: token.at };
      }
      if (token.text !== '(' && !OPERANDS.has(token.kind)) this.#unexpected(token, where);
      commands.push(this.#command());
    }
  }

  /** `$x :=`, `$x =`, and `$i, $x :=` of a range. */
  #declared(where: string): Pick<Pipeline, 'variables' | 'assigns'> {
    const variables: string[] = [];
    while (this.#peek().kind === 'variable') {
      const sign = this.#peek(1);
      const isLast = sign.text === ':=' || sign.text === '=';
      if (!isLast && sign.text !== ',') break;
      const { text } = this.#next();
      variables.push(text);
      this.#variables.push(text);
      this.#next();
      if (isLast) return { variables, assigns: sign.text === '=' };
      if (where !== 'range' || variables.length > 1) this.#fail(`too many declarations in ${where}`, sign.at);
      if (this.#peek().kind !== 'variable') this.#fail('range can only initialize variables', this.#peek().at);
    }
    return { variables, assigns: false };
  }

  /** Only the first command of a pipeline can be a value: nothing could be given to it. */
  #checkStages(commands: readonly Command[]): void {
    for (const [index, { operands, at }] of commands.entries())
      if (index > 0 && ['bool', 'dot', 'nil', 'number', 'text'].includes(operands[0].kind))
        this.#fail(`non executable command in pipeline stage ${String(index + 1)}`, at);
  }

  #command(): Command {
    const { at } = this.#peek();
    const operands: Operand[] = [];
    for (;;) {
      const operand = this.#operand();
      if (operand) operands.push(operand);
      const next = this.#peek();
      const isOperand = next.text === '(' || OPERANDS.has(next.kind);
      if (operand && next.spaced && isOperand) continue;
      const [first, ...rest] = operands;
      if (!first) this.#fail('empty command', next.at);
      if (next.text === '|') this.#next();
      else if (next.kind !== 'right' && next.text !== ')') this.#unexpected(next, 'operand');
      return { operands: [first, ...rest], at, end: operands.at(-1)?.end ?? at };
    }
  }

  /** A term, and the fields that follow it without a blank. */
  #operand(): Operand | undefined {
    const term = this.#term();
    if (!term) return undefined;
    const names: string[] = [];
    let { end } = term;
    while (this.#peek().kind === 'field' && !this.#peek().spaced) {
      const field = this.#next();
      names.push(field.text.slice(1));
      ({ end } = field);
    }
    if (names.length === 0) return term;
    if (term.kind === 'field' || term.kind === 'variable') return { ...term, names: [...term.names, ...names], end };
    if (term.kind !== 'pipeline' && term.kind !== 'function')
      this.#fail(`unexpected . after ${fromBytesText(this.#source.slice(term.at, term.end))}`, term.end);
    return { kind: 'chain', of: term, names, at: term.at, end };
  }

  #term(): Operand | undefined {
    const token = this.#peek();
    if (token.text !== '(' && !OPERANDS.has(token.kind)) return undefined;
    this.#next();
    const { kind, text, at, end } = token;
    switch (kind) {
      case 'dot':
      case 'nil':
        return { kind, at, end };
      case 'bool':
        return { kind, value: text === 'true', at, end };
      case 'field':
        return { kind, names: [text.slice(1)], at, end };
      case 'string':
      case 'raw':
        return { kind: 'text', value: this.#unquoted(token), at, end };
      case 'number': {
        const value = numberOf(text);
        return typeof value === 'string' ? this.#fail(value, at) : { kind, value, at, end };
      }
      case 'character': {
        const value = characterOf(text) ?? this.#fail(`malformed character constant: ${fromBytesText(text)}`, at);
        return { kind: 'number', value, at, end };
      }
      case 'variable':
        if (!this.#variables.includes(text)) this.#fail(`undefined variable "${fromBytesText(text)}"`, at);
        return { kind, name: text, names: [], at, end };
      case 'name':
        if (!this.#options.isFunction(text)) this.#fail(`function "${fromBytesText(text)}" not defined`, at);
        return { kind: 'function', name: text, at, end };
      default:
        return this.#parenthesized(at);
    }
  }

  #parenthesized(at: number): Operand {
    if (++this.#depth > DEPTH_MAX) this.#fail('parentheses are nested too deeply', at);
    const pipeline = this.#pipeline('parenthesized pipeline', ')');
    this.#depth--;
    return { kind: 'pipeline', pipeline, at, end: pipeline.end + 1 };
  }
}

const isEmpty = (nodes: readonly Node[]): boolean =>
  nodes.every((node) => node.kind === 'text' && /^[ \t-\r\x85\xa0]*$/.test(node.text));
