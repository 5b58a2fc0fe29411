import { converted, integer } from './field-types.ts';
import type { FieldType } from './field-types.ts';
import { message } from './message.ts';

/** `google.protobuf.Timestamp`, in milliseconds since 1970. It is 0 if it was not sent. */
export const timestampMs: FieldType<number> = converted(
  message({ seconds: [1, integer], nanoseconds: [2, integer] }),
  (time) => (time ? time.seconds * 1000 + Math.trunc(time.nanoseconds / 1e6) : 0),
  (ms) => ({ seconds: Math.floor(ms / 1000), nanoseconds: (ms - Math.floor(ms / 1000) * 1000) * 1e6 }),
);

/** `google.protobuf.Duration`, in milliseconds. It has the same fields as a timestamp. */
export const durationMs: FieldType<number> = timestampMs;
