import { useState } from 'react';
import type { ReactElement } from 'react';
import type { Data } from '@coffer/api-types';
import { ApiError } from '../../api/api-error.ts';
import { ask } from '../../api/ask.ts';
import { Question } from '../../parts/question.tsx';
import { saveFile } from '../../parts/save-file.ts';

export type Removal = Data<'POST sys/access/remove'>;

export const saveRemoval = (report: Removal): void =>
  saveFile(`access-removal${report.dry_run ? '-preview' : ''}.json`, `${JSON.stringify(report, null, 2)}\n`);

/** Under strict replication, a removal that no secondary confirms fails, but has taken effect on the primary. */
function unconfirmed(error: unknown): Removal {
  const report = error instanceof ApiError ? (error.data as Removal | undefined) : undefined;
  if (!report?.unknown) throw error;
  return { ...report, removed: false, unknown: [(error as ApiError).message, ...report.unknown] };
}

interface RemoveQuestionProps {
  readonly request: { readonly name: string; readonly include_services: boolean };
  /** As people know them. */
  readonly person: string;
  readonly preview: Removal;
  readonly done: (result: Removal) => void;
  readonly close: () => void;
}

export function RemoveQuestion({ request, person, preview, done, close }: RemoveQuestionProps): ReactElement {
  const [confirmsSelf, setConfirmsSelf] = useState(false);
  const remove = async (): Promise<void> => {
    const fields = { ...request, dry_run: false, fingerprint: preview.fingerprint, confirm_self: confirmsSelf };
    const result = await ask('POST sys/access/remove', fields).then(({ data }) => data, unconfirmed);
    // The sign-in page is about to replace the result.
    if (preview.self) saveRemoval(result);
    done(result);
  };
  return (
    <Question
      title="Remove this access?"
      action="Remove access"
      takesAway
      isReady={confirmsSelf || !preview.self}
      act={remove}
      close={close}
    >
      <p className="dependents">
        This ends the logins, tokens, leases and memberships of <b>{person}</b>, including any created since the
        preview. It cannot be undone.
      </p>
      {request.include_services && (
        <p className="warn dependents">Services that use what they set up lose access too.</p>
      )}
      {preview.self && (
        <label className="check">
          <input type="checkbox" checked={confirmsSelf} onChange={(event) => setConfirmsSelf(event.target.checked)} />
          End my own access and session, and download the result
        </label>
      )}
    </Question>
  );
}
