import { foldName, isTypoOf, normalizedName, wordsOfName } from '@coffer/kernel';
import {
  DISTINCT_LENGTH_MIN,
  IGNORED_PARAMETERS_MAX,
  TOO_MANY_IGNORED,
  fieldsMeantBy,
  misplacedProtection,
  misspelt,
  sentTwice,
  shown,
  typedValue,
  unsupported,
  unsupportedLimit,
  unsupportedSafetyOption,
} from '../fields/ignored-parameter.ts';
import type { IgnoredParameter, KnownField, RemedyOf } from '../fields/ignored-parameter.ts';
import { parameterFault, protectionError } from '../fields/parameter-error.ts';
import type { ParameterError, ParameterFault } from '../fields/parameter-error.ts';
import { asksForProtection, protectionOf } from '../fields/protections.ts';
import { isBlank, isZeroValue } from '../fields/zero-value.ts';
import type { Request } from '../request.ts';
import { fieldNamed, isBodyOperation } from './field-use.ts';
import { harmlessCheck, holdsByRequest, unchangedSettingCheck } from './harmless-limits.ts';
import { limitRemedy, selectionRemedy } from './limit-remedy.ts';
import type { PathDeclaration } from './path.ts';
import {
  hasEffects,
  isUsed,
  knownFields,
  objectIn,
  optionsOf,
  parameterPlace,
  writesObject,
} from './routed-request.ts';
import type { RoutedMount, RoutedRequest } from './routed-request.ts';

interface LocatedParameter extends IgnoredParameter {
  /** It lies in an object that nobody declared, so its name may be the client's own. */
  readonly isInUnknownObject?: boolean;
}

/** Objects under such names hold the client's own keys. */
const USER_DEFINED_MAP = /meta|label|tag|annotation/i;
/** A write with fewer members of a read response is not taken for that response. */
const RESPONSE_MEMBERS_MIN = 3;
/** A delete that ignores one of these words removes more than its client selected. */
const SELECTING_WORDS: readonly string[] = ['version', 'versions', 'revision', 'revisions'];

const WRAP_TTL_IN_HEADER: ParameterFault = {
  field: 'wrap_ttl',
  remedy: 'send it in the header X-Vault-Wrap-TTL',
  message: 'wrap_ttl must be sent in the header X-Vault-Wrap-TTL',
};

/**
 * The error for a request that would run without a protection that its client asked for: one that is misplaced,
 * misspelt, contradicted or unsupported. `protectionOf` tells which fields are protections. Misplaced input never takes
 * effect, so policies, approvers and the audit log see all that does. It is also the error for a write whose change
 * would be lost: see `lostSettings`. It needs only declarations. A fault that stored data may excuse has `isHarmless`.
 *
 * @param captures the parameters of the path
 * @param isPlugin with `arbitraryFields`, it may take undeclared parameters in any operation, not only in writes
 * @param mount without it, no remedy names another path
 */
export function ignoredProtectionError(
  path: PathDeclaration,
  captures: Readonly<Record<string, string>>,
  { operation, data, ignored }: Pick<Request, 'operation' | 'data' | 'ignored'>,
  isPlugin: boolean,
  mount: RoutedMount = { prefix: '', paths: [path] },
): ParameterError | undefined {
  if (!ignored && isBlank(data)) return undefined;
  const declared = path.operations[operation === 'create' ? 'update' : operation];
  if (!declared) return undefined;
  const takesUndeclared =
    (path.arbitraryFields ?? path.moreFields) === true && (isPlugin || isBodyOperation(operation));
  const faults = faultsOf({ mount, path, declared, captures, operation, data, ignored, takesUndeclared });
  return faults.length > 0 ? protectionError(faults) : undefined;
}

function faultsOf(request: RoutedRequest): readonly ParameterFault[] {
  const faults = [...unreadBody(request), ...emptySafetyOptions(request), ...repeatedProtections(request)];
  const parameters = ignoredParameters(request)
    .take(IGNORED_PARAMETERS_MAX + 1)
    .toArray();
  if (parameters.length > IGNORED_PARAMETERS_MAX) return [...faults, TOO_MANY_IGNORED];
  faults.push(...ignoredProtections(request, parameters));
  // A parameter gets only its first fault, which is the most exact one.
  for (const fault of [...unknownParameters(request), ...lostSettings(request)])
    if (!faults.some(({ field }) => field === fault.field)) faults.push(fault);
  return faults;
}

function unreadBody(request: RoutedRequest): readonly ParameterFault[] {
  const unparsed = request.ignored?.unparsed;
  if (!unparsed || unparsed.text !== undefined || !hasEffects(request)) return [];
  return [parameterFault('', 'the request body was not read', 'send parameters in the query string, and no body')];
}

function emptySafetyOptions(request: RoutedRequest): readonly ParameterFault[] {
  const { path, data } = request;
  const faults: ParameterFault[] = [];
  for (const name in data) {
    const field = Object.hasOwn(path.fields, name) ? path.fields[name] : undefined;
    if (field && isBlank(data[name]) && isUsed(request, field) && protectionOf(name, field) === 'safety-option')
      faults.push(parameterFault(name, name, `expected ${field.kind === 'bool' ? 'true or false' : 'a value'}`));
  }
  return faults;
}

/** Of two keys in a JSON object, only the last counts. Either value of a switch may be the safe one. */
function repeatedProtections({ path, ignored, takesUndeclared }: RoutedRequest): readonly ParameterFault[] {
  const repeated = (ignored?.conflictingKeys ?? []).filter((name) => {
    const field = fieldNamed(path.fields, name);
    if (!field) return !takesUndeclared && protectionOf(name) === 'safety-option';
    return field.kind === 'bool' || protectionOf(name, field) !== 'none';
  });
  return repeated.map(sentTwice);
}

function ignoredProtections(
  request: RoutedRequest,
  parameters: readonly LocatedParameter[],
): readonly ParameterFault[] {
  if (parameters.length === 0) return [];
  const fields = knownFields(request);
  const remedyOf: RemedyOf = (name) => limitRemedy(request, name, fields);
  return parameters.flatMap((parameter) => {
    const selection = unsupportedSelection(request, parameter);
    if (selection) return [selection];
    const meant = fieldsMeantBy(parameter, fields);
    const fault =
      meant.length > 0
        ? misplacedProtection(parameter, meant, request.operation !== 'patch', remedyOf)
        : unsupportedProtection(request, parameter, remedyOf);
    return fault ? unlessHarmless(request, parameter, fields, fault) : [];
  });
}

function unlessHarmless(
  request: RoutedRequest,
  parameter: IgnoredParameter,
  fields: readonly KnownField[],
  fault: ParameterFault,
): readonly ParameterFault[] {
  if (holdsByRequest(request, parameter, fields)) return [];
  const isHarmless = harmlessCheck(request, parameter, fields);
  return [isHarmless ? { ...fault, isHarmless } : fault];
}

function unsupportedSelection(request: RoutedRequest, parameter: IgnoredParameter): ParameterFault | undefined {
  const { name, value } = parameter;
  if (request.operation !== 'delete' || isZeroValue(value) || isCopy(request, parameter)) return undefined;
  return SELECTING_WORDS.includes(name.toLowerCase()) ? unsupported(name, selectionRemedy(request, name)) : undefined;
}

/** For a parameter that resembles no field. */
function unsupportedProtection(
  request: RoutedRequest,
  parameter: LocatedParameter,
  remedyOf: RemedyOf,
): ParameterFault | undefined {
  const { path, takesUndeclared } = request;
  const { name, value } = parameter;
  if (wordsOfName(name).join('_') === 'wrap_ttl' && asksForProtection(name, undefined, value, undefined))
    return WRAP_TTL_IN_HEADER;
  // The standard protocols require that servers ignore the parameters that they do not know.
  if (!hasEffects(request) || path.protocolParameters || isCopy(request, parameter)) return undefined;
  const orMoved = takesUndeclared ? `, or send it in ${parameterPlace(request)} if the engine takes it there` : '';
  const wayOut: RemedyOf = (wanted) => remedyOf(wanted) + orMoved;
  return (
    unsupportedSafetyOption(parameter, wayOut) ??
    (parameter.isInUnknownObject ? undefined : unsupportedLimit(parameter, wayOut))
  );
}

/** Whether a parameter repeats a part of the path, or an undeclared parameter that the handler gets. */
function isCopy({ path, captures, data, takesUndeclared }: RoutedRequest, { name, value }: IgnoredParameter): boolean {
  if (typeof value !== 'string') return false;
  const taken = takesUndeclared && Object.hasOwn(data, name) ? data[name] : undefined;
  // A name in the path may have been folded.
  const isInPath = Object.values(captures).some((part) => part === value || part === foldName(value));
  return (isInPath && namesObject(path, name)) || taken === value || JSON.stringify(taken) === value;
}

/**
 * Whether a parameter is called as the object of the path is: `role` for `role/:name`, or `username`. Any other has
 * the same value by chance, as `bound_audiences=vault` in a role named `vault`.
 */
function namesObject({ pattern }: PathDeclaration, name: string): boolean {
  const sent = normalizedName(name);
  if (/(name|id|path)$/.test(sent) && protectionOf(name) === 'none') return true;
  const nouns = wordsOfName(pattern).map((word) => word.replace(/ies$/, 'y').replace(/s$/, ''));
  return nouns.includes(sent.replace(/name$/, ''));
}

/** All that the request holds and the handler will not see. */
function* ignoredParameters(request: RoutedRequest): Generator<LocatedParameter> {
  const { path, captures, data, ignored, takesUndeclared } = request;
  let tolerated: readonly string[] | undefined;
  for (const name in data) {
    const field = fieldNamed(path.fields, name);
    const value = data[name];
    if (field && isUsed(request, field) && !Object.hasOwn(captures, name)) {
      const options = optionsOf(field);
      if (options) yield* membersOf(typedValue(field, value)).filter((member) => !fieldNamed(options, member.name));
    } else if (field || !takesUndeclared) {
      tolerated ??= [...(path.toleratedParameters?.(data) ?? []), ...membersSentBack(request)];
      if (!tolerated.includes(name)) yield* withMembers({ name, value });
    }
  }
  for (const parameter of membersOf(ignored?.data)) yield* withMembers(parameter);
  for (const name of ignored?.unparsed?.text?.match(/[\w-]+/g) ?? []) yield { name, value: '' };
}

function* membersOf(value: unknown): Generator<IgnoredParameter> {
  const object = objectIn(value);
  for (const name in object) yield { name, value: object[name] };
}

/** Clients wrap parameters in `data` or `options`, as KV version 2 needs it. */
function* withMembers(parameter: IgnoredParameter): Generator<LocatedParameter> {
  yield parameter;
  if (USER_DEFINED_MAP.test(parameter.name)) return;
  for (const member of membersOf(parameter.value)) yield { ...member, isInUnknownObject: true };
}

/**
 * The members of the path's read response, if the request is a write that sends that response back. Its read-only
 * members describe what already holds. Such a write is known by holding most of the members that every response has.
 */
function membersSentBack({ path, operation, data }: RoutedRequest): readonly string[] {
  const schema = path.operations.read?.response?.data;
  if (!schema || !isBodyOperation(operation)) return [];
  const sent = Object.keys(schema.properties ?? {}).filter((name) => Object.hasOwn(data, name));
  const required = (schema.required ?? []) as readonly string[];
  const missing = required.filter((name) => !sent.includes(name));
  const isResponse = sent.length >= RESPONSE_MEMBERS_MIN && missing.length <= required.length / 2;
  return isResponse ? sent : [];
}

/** See `OperationDeclaration.rejectsUnknown`. */
function unknownParameters(request: RoutedRequest): readonly ParameterFault[] {
  const { path, captures, data, declared } = request;
  const { rejectsUnknown } = declared;
  if (rejectsUnknown === undefined) return [];
  const used = Object.entries(path.fields).filter(([, field]) => isUsed(request, field));
  const isTurnedOn = used.some(([name, field]) => name === rejectsUnknown && typedValue(field, data[name]) === true);
  if (rejectsUnknown !== true && !isTurnedOn) return [];
  const names = used.map(([name]) => name);
  const unknown = Object.keys(data).filter((name) => !names.includes(name) && !isBlank(data[name]));
  const expected = names.filter((name) => !Object.hasOwn(captures, name));
  const remedy = `expected only ${expected.join(', ').replace(/, (?=\w+$)/, ' and ')}`;
  return unknown
    .slice(0, IGNORED_PARAMETERS_MAX)
    .map((name) => parameterFault(shown(name), 'unknown parameter', remedy));
}

/**
 * The mistakes of a write to an object that would succeed without its change: a setting is misspelt, or no parameter
 * is known.
 */
function lostSettings(request: RoutedRequest): readonly ParameterFault[] {
  const { path, captures, data, takesUndeclared } = request;
  if (takesUndeclared || path.protocolParameters || !writesObject(request)) return [];
  const unknown = Object.keys(data).filter(
    (name) => !fieldNamed(path.fields, name) && !isBlank(data[name]) && !isCopy(request, { name, value: data[name] }),
  );
  if (unknown.length === 0) return [];
  const tolerated = [...(path.toleratedParameters?.(data) ?? []), ...membersSentBack(request)];
  const lost = unknown.filter((name) => !tolerated.includes(name));
  const settings = Object.entries(path.fields).filter(
    ([name, field]) => isUsed(request, field) && !Object.hasOwn(captures, name),
  );
  const omitted = settings.filter(([name]) => !Object.hasOwn(data, name));
  const hasKnown = Object.keys(data).some((name) => fieldNamed(path.fields, name) && !Object.hasOwn(captures, name));
  return lost.flatMap((name) => {
    const meant = omitted.find(
      ([setting]) => setting.length >= DISTINCT_LENGTH_MIN && isTypoOf(normalizedName(name), normalizedName(setting)),
    );
    // Clients send zero values for what the user left out.
    if (meant !== undefined && !isZeroValue(data[name])) {
      const [setting, declared] = meant;
      const isHarmless = unchangedSettingCheck(request, setting, declared, data[name]);
      return [{ ...misspelt(name, setting), ...(isHarmless && { isHarmless }) }];
    }
    if (hasKnown || settings.length === 0) return [];
    const message = `unknown parameter ${shown(name)}: the write has no known parameter. Correct it, or send none`;
    return [{ field: shown(name), remedy: 'correct it, or send no parameter', message }];
  });
}
