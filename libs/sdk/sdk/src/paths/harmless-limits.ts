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
import type { JsonObject } from '../request.ts';
import { filledPattern, limitingObjects } from './mount-limits.ts';
import { settableFields, writesObject } from './routed-request.ts';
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

/** Whether the request, or the stored object of the limit, sets a field with which the limit may not hold. */
function isOverridden({ declared }: Limit, fields: readonly KnownField[], stored?: JsonObject): boolean {
  const isSent = (name: string): boolean =>
    fields.some((field) => field.name === name && !isZeroValue(typedValue(field.declared, field.sent)));
  return (declared.overriddenBy ?? []).some((name) => isSent(name) || !isZeroValue(stored?.[name]));
}

/**
 * Those of the limits that can stand in for the one of this name. Words that usually add nothing matter here: only an
 * explicit maximum ends a periodic token, a limit of tokens is none of a secret ID that logs in, and a default
 * restricts no client. A deprecated name may not say what its field restricts.
 */
function equivalentLimits<L extends Limit>(
  { mount, path }: RoutedRequest,
  name: string,
  limits: readonly L[],
): readonly L[] {
  const has = (text: string, word: string): boolean => wordsOfName(text).includes(word);
  const issuesLoginCredential = mount.prefix.startsWith('auth/') && path.issues !== undefined;
  const asksForDefault = has(name, 'default') || subjectOf(name).join() === 'ttl';
  return sameLimits(name, limits)
    .filter((limit) => !has(name, 'explicit') || has(limit.name, 'explicit'))
    .filter((limit) => !issuesLoginCredential || has(name, 'token') === has(limit.name, 'token'))
    .filter((limit) => asksForDefault || !has(limit.name, 'default'))
    .filter((limit) => subjectOf(limit.declared.newerName ?? limit.name).join() === limit.subject.join());
}

/** Whether another field of the request gives the limit, as `audience=vault` does for `bound_audiences=vault`. */
export function holdsByRequest(
  request: RoutedRequest,
  parameter: IgnoredParameter,
  known: readonly KnownField[],
): boolean {
  const sent = settableFields(known).filter((field) => field.sent !== undefined);
  const isTtl = subjectOf(parameter.name).join() === 'ttl';
  const limits = [parameter.name, ...(isTtl ? ['max_ttl'] : [])].flatMap((name) =>
    equivalentLimits(request, name, sent),
  );
  return limits.some((limit) => satisfies(limit, limit.sent, parameter) && !isOverridden(limit, sent));
}

/** The check whether the mount gives the limit. Undefined if nothing that the mount stores could. */
export function harmlessCheck(
  request: RoutedRequest,
  parameter: IgnoredParameter,
  known: readonly KnownField[],
): Check | undefined {
  if (request.path.login) return loginCheck(parameter);
  const fields = settableFields(known);
  // The request's own field may override the value of a role.
  if (sameLimits(parameter.name, fields).length === 0) return limitingObjectCheck(request, parameter, fields);
  const ttlField = equivalentLimits(request, parameter.name, fields).find(({ declared }) => declared.defaultsToMount);
  return ttlField && writesObject(request) ? mountTtlCheck(request, parameter, ttlField, fields) : undefined;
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
    if (stored) return typedValue(declared, stored[name]) === 0;
    // Without a declared default, the handler may give a new object any value.
    return declared.default === 0 || declared.defaultsToMount === true;
  };
}

function loginCheck(parameter: IgnoredParameter): Check | undefined {
  const limit = { name: parameter.name, declared: LIFETIME, subject: subjectOf(parameter.name) };
  const subject = limit.subject.join();
  if (subject !== 'ttl' && subject !== 'max,ttl') return undefined;
  return (token) =>
    Promise.resolve(satisfies(limit, subject === 'ttl' ? token.defaultTtlSeconds : token.maxTtlSeconds, parameter));
}

function limitingObjectCheck(
  request: RoutedRequest,
  parameter: IgnoredParameter,
  fields: readonly KnownField[],
): Check | undefined {
  const objects = limitingObjects(request)
    .map(({ relativePath, limits }) => ({ relativePath, limits: equivalentLimits(request, parameter.name, limits) }))
    .filter(({ limits }) => limits.length > 0);
  if (objects.length === 0) return undefined;
  return async (mount) => {
    for (const { relativePath, limits } of objects) {
      const stored = await mount.read(relativePath);
      const inEffect = limits.filter((limit) => !isOverridden(limit, fields, stored));
      if (inEffect.some((limit) => satisfies(limit, stored?.[limit.name], parameter))) return true;
    }
    return false;
  };
}

/** A role without a TTL has the mount's. One of its own may exceed even the mount's maximum, as in PKI. */
function mountTtlCheck(
  request: RoutedRequest,
  parameter: IgnoredParameter,
  field: KnownField,
  fields: readonly KnownField[],
): Check {
  const subject = field.subject.join();
  const ownPath = filledPattern(request, request.path.pattern);
  const ownFields = fields.filter((other) => other.subject.join() === subject);
  return async (mount) => {
    const stored = await mount.read(ownPath);
    // Some writes keep an omitted field, and others reset it, so the limit must hold either way.
    const holdsWithOwn = ownFields.every((own) => {
      const value = typedValue(own.declared, own.sent ?? stored?.[own.name]);
      return isZeroValue(value) || satisfies(own, value, parameter);
    });
    const mountSeconds = subject === 'ttl' ? mount.defaultTtlSeconds : mount.maxTtlSeconds;
    return holdsWithOwn && !isOverridden(field, fields, stored) && satisfies(field, mountSeconds, parameter);
  };
}
