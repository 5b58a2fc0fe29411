import type { TextBudget } from '@coffer/kernel';
import { fromBytesText, toBytesText } from './bytes-text.ts';
import { BUILTIN_NAMES, builtins } from './functions/builtins.ts';
import { parse } from './parse/parser.ts';
import type { Templates } from './parse/parser.ts';
import { placeOf } from './parse/place.ts';
import { templateBudget } from './run/budget.ts';
import type { MissingKey, RejectsMissing, Run } from './run/run.ts';
import { walk } from './run/walk.ts';
import { TemplateError } from './template-error.ts';
import type { TemplateFunction, Value } from './value.ts';

/** How a template is read. */
export interface TemplateOptions {
  /** Named in errors, which then say line and column. */
  readonly name?: string;
  /** Names of functions beside those that every template has. */
  readonly functions?: Iterable<string>;
  readonly left?: string;
  readonly right?: string;
}

/** What one execution has. */
export interface TemplateWorld {
  readonly functions?: Iterable<readonly [string, TemplateFunction]>;
  readonly missingKey?: MissingKey;
  /** Go has no such mode. */
  readonly rejectsMissing?: RejectsMissing | undefined;
  /** Bounds the work; a template of somebody else's needs one. */
  readonly budget?: TextBudget;
}

/** The longest text that a template of our own makes, in bytes. */
const TEXT_MAX = 2 ** 28;

/** A template of Go's `text/template`. */
export class GoTemplate {
  readonly #name: string;
  readonly #source: string;
  readonly #templates: Templates;
  /** The functions that it calls anywhere. An execution needs no others. */
  readonly usedFunctions: ReadonlySet<string>;

  /**
   * @param text as bytes, it may be in any encoding that has ASCII in it: what is outside of actions stays as it is
   * @throws TemplateError for a mistake in the template, with its place
   */
  constructor(text: string | Buffer, options: TemplateOptions = {}) {
    const { name = '', functions = [], left, right } = options;
    this.#name = name;
    this.#source = typeof text === 'string' ? toBytesText(text) : text.toString('latin1');
    const known = new Set([...BUILTIN_NAMES, ...functions]);
    const used = new Set<string>();
    this.usedFunctions = used;
    this.#templates = parse(this.#source, {
      name,
      isFunction: (called) => {
        used.add(called);
        return known.has(called);
      },
      delimiters: { left: toBytesText(left || '{{'), right: toBytesText(right || '}}') },
    });
  }

  /**
   * The text that the template makes of a value.
   *
   * @param template one that `define` made; '' for the whole
   * @returns in bytes (`toBytesText`): a template may write binary secrets
   * @throws TemplateError with the place where it failed
   */
  run(dot: Value, world: TemplateWorld = {}, template = ''): string {
    const { functions = [], missingKey = 'default', rejectsMissing, budget = templateBudget(TEXT_MAX) } = world;
    const texts: string[] = [];
    const nodes = this.#templates.get(template);
    if (!nodes) throw new TemplateError(`template ${JSON.stringify(fromBytesText(template))} not defined`, this.#name);
    const run: Run = {
      templates: this.#templates,
      functions: new Map([...builtins(budget, rejectsMissing !== undefined), ...functions]),
      missingKey,
      rejectsMissing,
      budget,
      write: (text) => void texts.push(text),
      fail: (reason, { at, end }, cause) => {
        throw new TemplateError(
          this.#name === '' ? reason : `${reason}, at ${this.#quote(at, end)}`,
          this.#name,
          placeOf(this.#source, at),
          { cause },
        );
      },
    };
    walk(nodes, dot, { variables: [{ name: '$', value: dot }], depth: 0 }, run);
    return texts.join('');
  }

  #quote(at: number, end: number): string {
    return `<${fromBytesText(this.#source.slice(at, end))}>`;
  }
}
