/* Whether the limit that an ignored parameter asks for holds without it. */
import { wordsOfName } from '@coffer/kernel';
import { field as declare } from '../fields/field.ts';
import type { Field } from '../fields/field.ts';
import { isSameValue, typedValue } from '../fields/ignored-parameter.ts';
import type { IgnoredParameter, KnownField } from '../fields/ignored-parameter.ts';
import { sameLimits, subjectOf } from '../fields/limit-subject.ts';
import type { Limit } from '../fields/limit-subject.ts';
import type { ParameterFault } from '../fields/parameter-error.ts';
import { isBlank, isZeroValue } from '../fields/zero-value.ts';
import { filledPattern, limitingObjects } from './mount-limits.ts';
import { isSharedMount, settableFields, writesObject } from './routed-request.ts';
import type { RoutedRequest } from './routed-request.ts';

type Check = NonNullable<ParameterFault['isHarmless']>;

const LIFETIME = declare.duration('A lifetime of the token of a login.');

/** Whether the field, with this value, limits as the parameter asks: it has the same value, or a shorter lifetime. */
function satisfies({ declared, subject }: Limit, value: unknown, asked: IgnoredParameter): boolean {
  const actual = typedValue(declared, value);
  if (actual === undefined || isBlank(asked.value)) return false;
  const wanted = typedValue(declared, asked.value);
  const isLifetime = declared.kind === 'duration' && ['ttl', 'max,ttl'].includes(subject.join());
  if (!isLifetime || typeof actual !== 'number' || typeof wanted !== 'number') return isSameValue(actual, wanted);
  return actual > 0 && actual <= wanted;
}

/** A periodic token has neither the default nor the maximum TTL. */
const asksForPeriod = (fields: readonly KnownField[]): boolean =>
  fields.some(({ subject, declared, sent }) => subject.join() === 'period' && !isZeroValue(typedValue(declared, sent)));

/**
 * Those of the limits that can stand in for the one of this name. Words that usually add nothing matter in two cases:
 * only an explicit maximum ends a periodic token, and a limit of tokens is none of a secret ID that logs in.
 */
function equivalentLimits<L extends Limit>(
  { mount, path }: RoutedRequest,
  name: string,
  limits: readonly L[],
): readonly L[] {
  const has = (text: string, word: string): boolean => wordsOfName(text).includes(word);
  const issuesLoginCredential = mount.prefix.startsWith('auth/') && path.issues !== undefined;
  return sameLimits(name, limits)
    .filter((limit) => !has(name, 'explicit') || has(limit.name, 'explicit'))
    .filter((limit) => !issuesLoginCredential || has(name, 'token') === has(limit.name, 'token'));
}

/** Whether another field of the request gives the limit, as `audience=vault` does for `bound_audiences=vault`. */
export function holdsByRequest(
  request: RoutedRequest,
  parameter: IgnoredParameter,
  known: readonly KnownField[],
): boolean {
  const sent = settableFields(known).filter((field) => field.sent !== undefined);
  const isTtl = subjectOf(parameter.name).join() === 'ttl' && !asksForPeriod(sent);
  const limits = [parameter.name, ...(isTtl ? ['max_ttl'] : [])].flatMap((name) =>
    equivalentLimits(request, name, sent),
  );
  return limits.some((limit) => satisfies(limit, limit.sent, parameter));
}

/** The check whether the mount gives the limit. Undefined if nothing that the mount stores could. */
export function harmlessCheck(
  request: RoutedRequest,
  parameter: IgnoredParameter,
  known: readonly KnownField[],
): Check | undefined {
  if (request.path.login) return loginCheck(parameter);
  const fields = settableFields(known);
  const own = sameLimits(parameter.name, fields);
  // The request's own field may override the value of a role.
  if (own.length === 0) return limitingObjectCheck(request, parameter);
  const ttlField = own.find(({ name, declared }) => name.endsWith('ttl') && declared.kind === 'duration');
  const hasMountTtls = writesObject(request) && !isSharedMount(request.mount) && !asksForPeriod(fields);
  return ttlField && hasMountTtls ? mountTtlCheck(request, parameter, ttlField) : undefined;
}

/**
 * The check whether a misspelt setting asks for the 0 that the object has anyway, as `token_max_tll=0` does.
 * Undefined for any other value.
 */
export function unchangedSettingCheck(
  request: RoutedRequest,
  name: string,
  declared: Field<unknown>,
  value: unknown,
): Check | undefined {
  if (typedValue(declared, value) !== 0 || !isZeroValue(declared.default)) return undefined;
  return async (mount) => {
    const stored = await mount.read(filledPattern(request, request.path.pattern));
    return stored === undefined || typedValue(declared, stored[name]) === 0;
  };
}

function loginCheck(parameter: IgnoredParameter): Check | undefined {
  const limit = { name: parameter.name, declared: LIFETIME, subject: subjectOf(parameter.name) };
  const subject = limit.subject.join();
  if (subject !== 'ttl' && subject !== 'max,ttl') return undefined;
  return (token) =>
    Promise.resolve(satisfies(limit, subject === 'ttl' ? token.defaultTtlSeconds : token.maxTtlSeconds, parameter));
}

function limitingObjectCheck(request: RoutedRequest, parameter: IgnoredParameter): Check | undefined {
  const objects = limitingObjects(request)
    .map(({ relativePath, limits }) => ({ relativePath, limits: equivalentLimits(request, parameter.name, limits) }))
    .filter(({ limits }) => limits.length > 0);
  if (objects.length === 0) return undefined;
  return async (mount) => {
    for (const { relativePath, limits } of objects) {
      const stored = await mount.read(relativePath);
      if (limits.some((limit) => satisfies(limit, stored?.[limit.name], parameter))) return true;
    }
    return false;
  };
}

/** A role without a TTL has the mount's, and none exceeds the mount's maximum. */
function mountTtlCheck(request: RoutedRequest, parameter: IgnoredParameter, field: KnownField): Check | undefined {
  const subject = field.subject.join();
  if (subject !== 'ttl' && subject !== 'max,ttl') return undefined;
  const ownPath = filledPattern(request, request.path.pattern);
  return async (mount) => {
    const stored = await mount.read(ownPath);
    if (!isZeroValue(stored?.token_period)) return false;
    if (satisfies(field, mount.maxTtlSeconds, parameter)) return true;
    // Some writes keep an omitted field, and others reset it, so the limit must hold either way.
    const own = typedValue(field.declared, field.sent ?? stored?.[field.name]);
    const holdsWithOwn = isZeroValue(own) || satisfies(field, own, parameter);
    const unsetTtlSeconds = field.declared.unsetTtlSeconds ?? mount.defaultTtlSeconds;
    return subject === 'ttl' && holdsWithOwn && satisfies(field, unsetTtlSeconds, parameter);
  };
}
