import type { PartRecordKinds, SearchedPartRecords } from '@coffer/core-api';
import { WRAPPED_BY_OWNER } from '@coffer/core-records';
import { DERIVED, DERIVED_BULK, ROLLED_BACK, recordsAt } from '@coffer/sdk';
import type { Operation, ValueHolder } from '@coffer/sdk';

interface WrappedRecord {
  readonly creationPath: string;
  readonly response: unknown;
  readonly held?: { readonly path: string; readonly operation: Operation; readonly data: unknown };
}

/** A held request of another kind stores none of its data. */
const WRITES: ReadonlySet<Operation> = new Set(['create', 'update', 'patch']);

async function* responsesIn(records: SearchedPartRecords): AsyncGenerator<ValueHolder> {
  for await (const [id, { held, creationPath, response }] of recordsAt<WrappedRecord>(records)) {
    if (!held) yield { kind: 'wrapped-response', path: creationPath, id, record: response };
    else {
      const kind = WRITES.has(held.operation) ? 'pending-write' : 'wrapped-response';
      yield { kind, path: held.path, id, record: held.data };
    }
  }
}

export const wrappingRecordKinds: PartRecordKinds = {
  'sys/wrapping/response/': { ...DERIVED_BULK, search: { holders: responsesIn } },
  [WRAPPED_BY_OWNER]: DERIVED,
  'core/wrapping/jwt-key': ROLLED_BACK,
};
