import type { Field, Fields } from './field.ts';
import type { JsonObject } from '../request.ts';
import { isBlank, isZeroValue } from './zero-value.ts';

/** Names that a warning lists: sorting and returning all that a client makes up would hold up other requests. */
const UNKNOWN_SHOWN_MAX = 100;
/** And so much of each. In characters. */
const UNKNOWN_LENGTH_MAX = 256;

/** What a request holds that takes no effect. */
export interface UnusedInput {
  readonly warnings: readonly string[];
  /** Whether a value is among it, and not only blanks or parameters of the path. */
  readonly dropsInput: boolean;
}

interface Input {
  readonly fields: Fields;
  readonly captures: Readonly<Record<string, string>>;
  readonly data: JsonObject;
  /** As the handler gets them. */
  readonly values: Readonly<Record<string, unknown>>;
}

/**
 * Finds parameters that the path overrides, that nobody declared, or that are declared to have no effect.
 *
 * @param arbitrary the handler takes undeclared parameters, too
 */
export function unusedInput(input: Input, arbitrary: boolean): UnusedInput {
  const { fields, captures, data } = input;
  const replaced = Object.keys(captures).filter((name) => Object.hasOwn(fields, name) && Object.hasOwn(data, name));
  const unknown = arbitrary ? [] : unknownNames(data, fields);
  const idle = noEffectWarnings(input);
  const warnings: string[] = [];
  if (replaced.length > 0) warnings.push(replacedWarning(replaced));
  if (unknown.length > 0) warnings.push(unrecognizedWarning(unknown));
  const dropsInput = idle.length > 0 || unknown.some((name) => !isBlank(data[name]));
  return { warnings: [...warnings, ...idle], dropsInput };
}

/** For a path with `moreFields`. @returns the warning of undeclared parameters if one holds a value, or none */
export function unknownParameters(data: JsonObject, fields: Fields): readonly string[] {
  const unknown = unknownNames(data, fields);
  return unknown.some((name) => !isBlank(data[name])) ? [unrecognizedWarning(unknown)] : [];
}

export const replacedWarning = (names: readonly string[]): string =>
  `Endpoint replaced the value of these parameters with the values captured from the endpoint's path: [${listed(names)}]`;

export const unrecognizedWarning = (names: readonly string[]): string =>
  `Endpoint ignored these unrecognized parameters: [${listed(names)}]`;

/** The parameters that no field has as its name or alias. */
export function unknownNames(data: JsonObject, fields: Fields): string[] {
  const undeclared = Object.keys(data).filter((name) => !Object.hasOwn(fields, name));
  if (undeclared.length === 0) return undeclared;
  const aliases = new Set(Object.values(fields).flatMap((declared) => declared.aliases ?? []));
  return undeclared.filter((name) => !aliases.has(name));
}

/** Names for a warning, limited in number and length. */
export function listed(names: readonly string[]): string {
  return names
    .slice(0, UNKNOWN_SHOWN_MAX)
    .map((name) => (name.length > UNKNOWN_LENGTH_MAX ? `${name.slice(0, UNKNOWN_LENGTH_MAX)}…` : name))
    .sort()
    .join(' ');
}

function noEffectWarnings({ fields, values }: Input): string[] {
  const warnings: string[] = [];
  for (const name in fields) {
    const { noEffect, default: usual } = fields[name] as Field<unknown>;
    if (noEffect === undefined || isLeftOut(values[name], usual)) continue;
    warnings.push(`"${name}" has no effect: ${noEffect}`);
  }
  return warnings;
}

/** Clients send the default or the zero value for what the user left out. Turning a default off is meant. */
export function isLeftOut(value: unknown, usual: unknown): boolean {
  return JSON.stringify(value) === JSON.stringify(usual) || (isZeroValue(value) && usual !== true);
}
