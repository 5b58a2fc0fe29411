import { SizedInt, fromBytesText, toBytesText } from '@coffer/go-template';
import type { GoList, ParameterType, TemplateFunction, Value } from '@coffer/go-template';

/** Functions by their names. */
export type Functions = Readonly<Record<string, TemplateFunction>>;

type Kinds = { readonly string: string; readonly int: bigint; readonly any: Value };

/** A function of arguments of fixed types. Its texts are bytes. */
export const of = <const K extends readonly (keyof Kinds & ParameterType)[]>(
  parameters: K,
  run: (...given: { readonly [I in keyof K]: Kinds[K[I]] }) => Value,
): TemplateFunction => ({
  parameters,
  run: (...given) => run(...(given as unknown as { readonly [I in keyof K]: Kinds[K[I]] })),
});

/** The same function, whose whole numbers have a type that `printf "%T"` tells. */
export const giving = (type: string, declared: TemplateFunction): TemplateFunction => ({
  ...declared,
  run: (...given) => {
    const value = declared.run(...given);
    return typeof value === 'bigint' ? new SizedInt(type, value) : value;
  },
});

/** Gives a new list a type that `printf "%T"` and `spew_sdump` tell. */
export const typedList = (type: string, items: GoList): GoList => Object.defineProperty(items, 'type', { value: type });

/** A function of texts whose letters matter: it sees characters, not bytes. */
export const ofText = (count: number, run: (...texts: readonly string[]) => string): TemplateFunction => ({
  parameters: Array.from({ length: count }, () => 'string' as const),
  run: (...given) => toBytesText(run(...given.map((text) => fromBytesText(String(text))))),
});
