import type { Complex } from '../value.ts';

/** Where a part of the tree begins, in bytes from the start of the template. */
interface Placed {
  readonly at: number;
  /** The byte after its last. */
  readonly end: number;
}

/** A number as it is written: it becomes what the place that it is given to asks for. */
export interface NumberConstant {
  /** Undefined where it is no whole number of 64 bits. */
  readonly int: bigint | undefined;
  /** Undefined where it has an imaginary part. */
  readonly float: number | undefined;
  /** Where nothing is asked for. Undefined for a whole number that only an unsigned type holds. */
  readonly ideal: bigint | number | Complex | undefined;
}

export type Operand = Placed &
  (
    | { readonly kind: 'text'; readonly value: string }
    | { readonly kind: 'bool'; readonly value: boolean }
    | { readonly kind: 'number'; readonly value: NumberConstant }
    | { readonly kind: 'dot' | 'nil' }
    | { readonly kind: 'field'; readonly names: readonly string[] }
    | { readonly kind: 'variable'; readonly name: string; readonly names: readonly string[] }
    | { readonly kind: 'function'; readonly name: string }
    | { readonly kind: 'chain'; readonly of: Operand; readonly names: readonly string[] }
    | { readonly kind: 'pipeline'; readonly pipeline: Pipeline }
  );

/** A function with its arguments, or one value. */
export interface Command extends Placed {
  readonly operands: readonly [Operand, ...Operand[]];
}

/** `$x := a b | c`: the value of each command is the last argument of the next. */
export interface Pipeline extends Placed {
  readonly variables: readonly string[];
  /** `=` gives variables that are there another value; `:=` makes new ones. */
  readonly assigns: boolean;
  readonly commands: readonly Command[];
}

/** Nodes for a value that counts as true, and for one that does not. */
export interface Branches {
  readonly kind: 'if' | 'with' | 'range';
  readonly pipeline: Pipeline;
  readonly body: readonly Node[];
  readonly otherwise: readonly Node[];
}

export type Node = Placed &
  (
    | { readonly kind: 'text'; readonly text: string }
    | { readonly kind: 'action'; readonly pipeline: Pipeline }
    | { readonly kind: 'break' | 'continue' }
    | Branches
    | { readonly kind: 'template'; readonly name: string; readonly pipeline: Pipeline | undefined }
  );
