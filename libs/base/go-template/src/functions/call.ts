import { TemplateError } from '../template-error.ts';
import { GoFunction, isList, isMap, typeOf, untyped } from '../value.ts';
import type { ParameterType, TemplateFunction, Value } from '../value.ts';

/** What is wrong with so many arguments; undefined where they fit. */
export function countMistake({ parameters, rest }: TemplateFunction, count: number): string | undefined {
  if (count === parameters.length || (rest !== undefined && count > parameters.length)) return undefined;
  return `want ${rest === undefined ? '' : 'at least '}${String(parameters.length)} got ${String(count)}`;
}

export const typeAt = ({ parameters, rest }: TemplateFunction, at: number): ParameterType =>
  parameters[at] ?? rest ?? 'any';

/** A whole number of any size will do for `int`. */
export const isOfType = (value: Value, type: ParameterType): boolean =>
  type === 'any' ||
  typeOf(untyped(value)) === type ||
  (type === 'map[string]interface {}' && isMap(value)) ||
  (type === '[]interface {}' && isList(value));

/** Runs a function on arguments that fit. @throws TemplateError */
export const applied = (declared: TemplateFunction, values: readonly Value[]): Value =>
  declared.run(...(declared.seesTypes ? values : values.map(untyped)));

/** `call .F 1 2`. @throws TemplateError */
export function called(callee: Value, ...values: readonly Value[]): Value {
  if (!(callee instanceof GoFunction)) throw new TemplateError(`non-function of type ${typeOf(callee)}`);
  const { declared } = callee;
  const mistake = countMistake(declared, values.length);
  if (mistake !== undefined) throw new TemplateError(`wrong number of args: ${mistake}`);
  const at = values.findIndex((value, place) => !isOfType(value, typeAt(declared, place)));
  if (at === -1) return applied(declared, values);
  throw new TemplateError(`arg ${String(at)}: value has type ${typeOf(values[at])}; should be ${typeAt(declared, at)}`);
}
