import type { ReactElement } from 'react';
import { parseExact, versionedSecretIn } from '@coffer/secret-files';
import type { Lease } from '../../parts/lease-life.tsx';
import { saveFile } from '../../parts/save-file.ts';
import { Answer } from '../engines/answer.tsx';

type Fields = Readonly<Record<string, unknown>>;

/** The response of any path. */
interface Envelope extends Partial<Lease> {
  readonly data?: Fields | null;
  readonly auth?: Fields | null;
  readonly wrap_info?: Fields | null;
}

export interface Result {
  readonly fields: Fields;
  readonly lease: Lease | undefined;
}

/** Saves a response that is not JSON as a file. */
export async function resultOf(path: string, response: Response): Promise<Result | undefined> {
  if (response.status === 204) return undefined;
  if (!response.headers.get('content-type')?.includes('json')) {
    saveFile(path.slice(path.lastIndexOf('/') + 1), await response.blob());
    return undefined;
  }
  const {
    data,
    auth,
    wrap_info,
    lease_id,
    lease_duration = 0,
    renewable = false,
  } = parseExact(await response.text()) as Envelope;
  const fields = wrap_info ?? auth ?? versionedSecretIn(data ?? {}) ?? data;
  return fields ? { fields, lease: lease_id ? { lease_id, lease_duration, renewable } : undefined } : undefined;
}

interface RunResultProps {
  readonly result: Result;
  /** The response to a KV write has no secret in it. */
  readonly isSecretWrite: boolean;
  readonly close: () => void;
}

/** The response of a request that has just run. The server does not keep it. */
export function RunResult({ result: { fields, lease }, isSecretWrite, close }: RunResultProps): ReactElement {
  const { version, created_time: time } = fields;
  return (
    <section>
      <h2>Result</h2>
      {isSecretWrite && typeof time === 'string' ? (
        <p>
          Saved as version {JSON.stringify(version)} on <time dateTime={time}>{new Date(time).toLocaleString()}</time>.
        </p>
      ) : (
        <Answer data={fields} fields={[]} lease={lease} close={close} />
      )}
    </section>
  );
}
