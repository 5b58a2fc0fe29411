import type { TextBudget } from '@coffer/kernel';
import type { Templates } from '../parse/parser.ts';
import type { Operand } from '../parse/tree.ts';
import type { TemplateFunction, Value } from '../value.ts';

/** What a key gives that a map does not have: no value, the zero of its members (which has no fields), or an error. */
export type MissingKey = 'default' | 'zero' | 'error';

/** Makes it an error to print null or a missing key, or to give the latter to a function without `acceptsMissing`. */
export interface RejectsMissing {
  /** It ends the error's message. */
  readonly advice: string;
  /** The names of the functions that print their arguments. */
  readonly printers: ReadonlySet<string>;
}

/** One execution of a template. */
export interface Run {
  readonly templates: Templates;
  readonly functions: ReadonlyMap<string, TemplateFunction>;
  readonly missingKey: MissingKey;
  /** See `TemplateWorld`. */
  readonly rejectsMissing: RejectsMissing | undefined;
  readonly budget: TextBudget;
  readonly write: (text: string) => void;
  /** Fails at an operand, or at a node. @throws TemplateError */
  readonly fail: (reason: string, at: Pick<Operand, 'at' | 'end'>, cause?: unknown) => never;
}

/** The variables of one template, innermost last. */
export interface Scope {
  readonly variables: { readonly name: string; value: Value }[];
  readonly depth: number;
}
