import type { JsonObject } from '../request.ts';
import { field } from './field.ts';
import type { Fields } from './field.ts';
import {
  IGNORED_PARAMETERS_MAX,
  NO_SUCH_LIMIT,
  TOO_MANY_IGNORED,
  fieldsMeantBy,
  fieldsToUse,
  misplacedProtection,
  unsupportedLimit,
  unsupportedSafetyOption,
} from './ignored-parameter.ts';
import { sameLimits, similarLimits, subjectOf } from './limit-subject.ts';
import { protectionError } from './parameter-error.ts';
import type { ParameterFault } from './parameter-error.ts';
import { listed, unknownNames } from './unused-input.ts';
import { isBlank } from './zero-value.ts';

const UNTYPED = field.any('A member whose type the handler checks.');

/**
 * For options that a handler parses itself: finds the protections among those that it does not read.
 *
 * @param where names the options in the messages
 * @param known the options that the handler reads. Names alone suffice where `protectionOf` can tell from them.
 * @param remedyElsewhere tells where a limit belongs, if that is not among the known options
 */
export function unknownProtections(
  where: string,
  sent: JsonObject,
  known: Iterable<string> | Fields,
  remedyElsewhere?: (name: string) => string | undefined,
): readonly ParameterFault[] {
  const declared: Fields =
    Symbol.iterator in known ? Object.fromEntries([...known].map((name) => [name, UNTYPED])) : known;
  const unknown = unknownNames(sent, declared);
  if (unknown.length === 0) return [];
  const located = (fault: ParameterFault): ParameterFault => ({ ...fault, message: `${where}: ${fault.message}` });
  if (unknown.length > IGNORED_PARAMETERS_MAX) return [located(TOO_MANY_IGNORED)];
  const fields = Object.entries(declared).map(([name, one]) => ({
    name,
    declared: one,
    subject: subjectOf(name),
    place: where,
    sent: sent[name],
  }));
  const remedyOf = (name: string): string =>
    remedyElsewhere?.(name) ??
    fieldsToUse(sameLimits(name, fields)) ??
    fieldsToUse(similarLimits(name, fields)) ??
    NO_SUCH_LIMIT;
  return unknown.flatMap((name) => {
    const parameter = { name, value: sent[name] };
    const meant = fieldsMeantBy(parameter, fields);
    const fault =
      meant.length > 0
        ? misplacedProtection(parameter, meant, true, remedyOf)
        : (unsupportedSafetyOption(parameter, remedyOf) ?? unsupportedLimit(parameter, remedyOf));
    return fault ? [located(fault)] : [];
  });
}

/** Rejects what `unknownProtections` finds. @throws ParameterError */
export function rejectUnknownProtections(
  where: string,
  sent: JsonObject,
  known: Iterable<string> | Fields,
  remedyElsewhere?: (name: string) => string | undefined,
): void {
  const faults = unknownProtections(where, sent, known, remedyElsewhere);
  if (faults.length > 0) throw protectionError(faults);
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
