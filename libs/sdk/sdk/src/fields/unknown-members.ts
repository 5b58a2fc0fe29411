import type { JsonObject } from '../request.ts';
import { field } from './field.ts';
import type { Fields } from './field.ts';
import {
  IGNORED_PARAMETERS_MAX,
  TOO_MANY_IGNORED,
  fieldsMeantBy,
  misplacedProtection,
  protectionError,
  unsupportedLimit,
  unsupportedSafetyOption,
} from './ignored-parameter.ts';
import { listed, unknownNames } from './unused-input.ts';
import { isBlank } from './zero-value.ts';

const UNTYPED = field.any('A member whose type the handler checks.');

/**
 * For options that a handler parses itself: rejects a protection among those that it does not read.
 *
 * @param where names the options in the error
 * @param known the options that the handler reads. Names alone suffice where `protectionOf` can tell from them.
 * @throws RequestError `bad-request`
 */
export function rejectUnknownProtections(where: string, sent: JsonObject, known: Iterable<string> | Fields): void {
  const declared: Fields =
    Symbol.iterator in known ? Object.fromEntries([...known].map((name) => [name, UNTYPED])) : known;
  const fields = Object.entries(declared).map(([name, one]) => ({
    name,
    declared: one,
    place: where,
    sent: sent[name],
  }));
  const unknown = unknownNames(sent, declared);
  if (unknown.length > IGNORED_PARAMETERS_MAX) throw protectionError(`${where}: ${TOO_MANY_IGNORED}`);
  for (const name of unknown) {
    const parameter = { name, value: sent[name] };
    const meant = fieldsMeantBy(parameter, fields);
    const problem =
      meant.length > 0
        ? misplacedProtection(parameter, meant, true)
        : (unsupportedSafetyOption(parameter) ?? unsupportedLimit(parameter));
    if (problem !== undefined) throw protectionError(`${where}: ${problem}`);
  }
}

/**
 * For a field that is an object, or a list of them: the warning of members that hold a value and that nobody reads.
 *
 * @returns one warning, or none
 * @throws RequestError `bad-request` if such a member is a protection
 */
export function unknownMembers(
  fieldName: string,
  sent: unknown,
  known: ReadonlySet<string> | Fields,
): readonly string[] {
  const isKnown = (name: string): boolean => (Symbol.iterator in known ? known.has(name) : Object.hasOwn(known, name));
  const unknown = new Map<string, unknown>();
  for (const item of Array.isArray(sent) ? (sent as readonly unknown[]) : [sent]) {
    if (typeof item !== 'object' || item === null) continue;
    for (const name in item) {
      const value = (item as JsonObject)[name];
      if (!isKnown(name) && !isBlank(value)) unknown.set(name, value);
    }
  }
  if (unknown.size === 0) return [];
  const members = Array.isArray(sent) ? Object.fromEntries(unknown) : (sent as JsonObject);
  rejectUnknownProtections(fieldName, members, known);
  return [`Endpoint ignored these unrecognized parameters in ${fieldName}: [${listed([...unknown.keys()])}]`];
}
