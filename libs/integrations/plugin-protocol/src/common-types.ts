/** Field types that several services use. */
import { isRawJson } from '@coffer/kernel';
import { converted, double, flag, integer, map, message, optional, repeated, text } from '@coffer/protobuf';
import type { FieldType } from '@coffer/protobuf';

export const nothing = message({});
export const texts = repeated(text);
export const textMap = map(text);

const NANOSECONDS = 1e9;

/** A duration: nanoseconds on the wire, whole seconds here. A fraction rounds up, since 0 means "not set". */
export const seconds = converted(
  integer,
  (nanoseconds) => Math.ceil(Math.round(nanoseconds / 1e6) / 1000),
  (value) => value * NANOSECONDS,
);

const JSON_VALUE = 'JsonValue';

/** `google.protobuf.Value`. It contains itself, so its parts are declared after it. */
const jsonValue: FieldType<unknown> = {
  typeName: JSON_VALUE,
  read(decoded) {
    const value = valueMessage.read(decoded);
    return value?.number ?? value?.string ?? value?.boolean ?? value?.object ?? value?.list?.values ?? null;
  },
  write: (value) => valueMessage.write(oneOf(value)),
};

/** `google.protobuf.Struct`, as a JSON object. Its numbers are doubles. */
export const jsonObject: FieldType<Readonly<Record<string, unknown>>> = converted(
  message({ members: [1, map(jsonValue)] }),
  (struct): Readonly<Record<string, unknown>> => ({ ...struct?.members }),
  (members) => ({ members }),
);

const valueMessage = message(
  {
    none: [1, integer],
    number: [2, optional(double)],
    string: [3, optional(text)],
    boolean: [4, optional(flag)],
    object: [5, optional(jsonObject)],
    list: [6, message({ values: [1, repeated(jsonValue)] })],
  },
  JSON_VALUE,
);

function oneOf(value: unknown): Parameters<typeof valueMessage.encode>[0] {
  if (value === null || value === undefined) return { none: 0 };
  if (typeof value === 'number') return { number: value };
  if (typeof value === 'string') return { string: value };
  if (typeof value === 'boolean') return { boolean: value };
  if (isRawJson(value)) return { number: Number(value.rawJSON) };
  return Array.isArray(value) ? { list: { values: value } } : { object: value as Record<string, unknown> };
}
