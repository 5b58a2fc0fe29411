import type { ApiResponse } from '@coffer/api-client';
import { GoStruct, NamedText, TypedMap, TypedNil, toBytesText } from '@coffer/go-template';
import type { Value } from '@coffer/go-template';
import { isRawJson } from '@coffer/kernel';

/** JSON of the server as templates see it: numbers keep the digits that they were written with. */
export function jsonValue(value: unknown): Value {
  if (value === undefined || value === null) return null;
  if (typeof value === 'boolean') return value;
  if (typeof value === 'string') return toBytesText(value);
  if (typeof value === 'number') return new NamedText('json.Number', String(value));
  if (isRawJson(value)) return new NamedText('json.Number', value.rawJSON);
  if (Array.isArray(value)) return value.map(jsonValue);
  return new Map(Object.entries(value).map(([key, member]) => [toBytesText(key), jsonValue(member)]));
}

const textMap = (texts: object): TypedMap =>
  new TypedMap(
    'string',
    'string',
    Object.entries(texts).map(([key, text]) => [toBytesText(key), jsonValue(text)]),
  );

const int = (value: unknown): bigint => BigInt(Math.trunc(Number(value ?? 0)));

/** An answer as the function `secret` gives it. */
export function secretValue(answer: ApiResponse): GoStruct {
  const { auth, wrap_info: wrap } = answer;
  return new GoStruct(
    '*dependency.Secret',
    new Map<string, Value>([
      ['RequestID', jsonValue(answer.request_id ?? '')],
      ['LeaseID', jsonValue(answer.lease_id ?? '')],
      ['LeaseDuration', int(answer.lease_duration)],
      ['Renewable', answer.renewable === true],
      ['Data', jsonValue(answer.data)],
      ['Warnings', jsonValue(answer.warnings ?? [])],
      [
        'Auth',
        auth
          ? new GoStruct(
              '*dependency.SecretAuth',
              new Map<string, Value>([
                ['ClientToken', jsonValue(auth.client_token)],
                ['Accessor', jsonValue(auth.accessor)],
                ['Policies', jsonValue(auth.policies ?? [])],
                ['Metadata', textMap(auth.metadata ?? {})],
                ['LeaseDuration', int(auth.lease_duration)],
                ['Renewable', auth.renewable],
              ]),
            )
          : new TypedNil('*dependency.SecretAuth'),
      ],
      [
        'WrapInfo',
        wrap
          ? new GoStruct(
              '*dependency.SecretWrapInfo',
              new Map<string, Value>([
                ['Token', jsonValue(wrap.token)],
                ['TTL', int(wrap.ttl)],
                ['CreationTime', jsonValue(wrap.creation_time)],
                ['WrappedAccessor', jsonValue(wrap.wrapped_accessor ?? '')],
              ]),
            )
          : new TypedNil('*dependency.SecretWrapInfo'),
      ],
    ]),
  );
}
