import type { Draft } from '@coffer/core-pipeline';

/** A draft, and the connection that waits for it. */
export type DraftOf = readonly [connection: number, draft: Draft];

/** An operation is its key, and the length of its envelope. */
type Row = readonly [
  connection: number,
  requestId: string,
  rest: string,
  events: string,
  stamps: readonly number[],
  ops: readonly (string | number)[],
];

/** Drafts on their way to the main thread. Lists and one buffer are copied many times faster than objects and many. */
export type PackedDrafts = readonly [rows: readonly Row[], envelopes: Uint8Array<ArrayBuffer>];

/** In the place of a length. */
const DELETED = -1;

export function packDrafts(drafts: readonly DraftOf[]): PackedDrafts {
  let length = 0;
  for (const [, { ops }] of drafts) for (const op of ops) if (op.kind === 'put') length += op.value.length;
  const envelopes = new Uint8Array(length);
  let at = 0;
  const rows = drafts.map(([connection, { requestId, rest, events, stamps, ops }]): Row => {
    const flat: (string | number)[] = [];
    for (const op of ops) {
      flat.push(op.key, op.kind === 'put' ? op.value.length : DELETED);
      if (op.kind !== 'put') continue;
      envelopes.set(op.value, at);
      at += op.value.length;
    }
    return [connection, requestId, rest, events, stamps, flat];
  });
  return [rows, envelopes];
}

export function unpackDrafts([rows, envelopes]: PackedDrafts): DraftOf[] {
  let at = 0;
  return rows.map(([connection, requestId, rest, events, stamps, flat]) => {
    const ops: Draft['ops'][number][] = [];
    for (let index = 0; index < flat.length; index += 2) {
      const [key, length] = [flat[index] as string, flat[index + 1] as number];
      ops.push(
        length === DELETED
          ? { kind: 'delete', key }
          : { kind: 'put', key, value: envelopes.subarray(at, (at += length)) },
      );
    }
    return [connection, { requestId, rest, events, stamps, ops }];
  });
}
