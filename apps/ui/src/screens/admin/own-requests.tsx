import { useCallback, useState } from 'react';
import type { ReactElement } from 'react';
import { parseExact } from '@coffer/secret-files';
import { ask } from '../../api/ask.ts';
import { runApproved } from '../../api/call.ts';
import { signInNamespace } from '../../api/namespace.ts';
import { forgetRequest } from '../../api/own-requests.ts';
import type { OwnRequest } from '../../api/own-requests.ts';
import type { Lease } from '../../parts/lease-life.tsx';
import { Question } from '../../parts/question.tsx';
import { saveFile } from '../../parts/save-file.ts';
import { Answer } from '../engines/answer.tsx';
import { RowAction } from './actions.tsx';
import type { Open } from './actions.tsx';
import { Table } from './table.tsx';
import type { Column } from './table.tsx';
import { useDone } from './use-done.ts';
import { useOwnRequests, useRequestState } from './use-request-state.ts';

type Fields = Readonly<Record<string, unknown>>;

/** The response of any path. */
interface Envelope extends Partial<Lease> {
  readonly data?: Fields | null;
  readonly auth?: Fields | null;
  readonly wrap_info?: Fields | null;
}

interface Result {
  readonly subject: string;
  readonly fields: Fields;
  readonly lease: Lease | undefined;
}

/** Saves a response that is not JSON as a file. */
async function resultOf({ subject }: OwnRequest, response: Response): Promise<Result | undefined> {
  if (response.status === 204) return undefined;
  if (!response.headers.get('content-type')?.includes('json')) {
    saveFile(subject.slice(subject.lastIndexOf('/') + 1), await response.blob());
    return undefined;
  }
  const { data, auth, wrap_info, lease_id, lease_duration = 0 } = parseExact(await response.text()) as Envelope;
  const isVersionedSecret =
    Object.keys(data ?? {})
      .sort()
      .join() === 'data,metadata' && typeof data?.data === 'object';
  const fields = wrap_info ?? auth ?? (isVersionedSecret ? (data?.data as Fields | null) : data);
  return fields ? { subject, fields, lease: lease_id ? { lease_id, lease_duration } : undefined } : undefined;
}

const Status = ({ accessor }: { readonly accessor: string }): string => useRequestState(accessor).text;

const COLUMNS: readonly Column<OwnRequest>[] = [
  { title: 'Request', cell: ({ subject }) => <code>{subject}</code> },
  { title: 'Status', cell: ({ accessor }) => <Status accessor={accessor} /> },
];

/** The requests that the user made in this browser. */
export function OwnRequests({ open }: { readonly open: Open }): ReactElement | undefined {
  const requests = useOwnRequests();
  const [result, setResult] = useState<Result>();
  const clear = useCallback(() => setResult(undefined), []);
  if (requests.length === 0 && !result) return undefined;
  return (
    <section>
      <h2>Your requests</h2>
      <Table
        rows={requests}
        keyOf={({ accessor }) => accessor}
        columns={COLUMNS}
        actions={(request) => <Actions request={request} open={open} show={setResult} />}
        empty="No further requests."
      />
      {result && (
        <>
          <h2>
            Response to <code>{result.subject}</code>
          </h2>
          <Answer key={result.subject} data={result.fields} fields={[]} lease={result.lease} close={clear} />
        </>
      )}
    </section>
  );
}

interface ActionsProps {
  readonly request: OwnRequest;
  readonly open: Open;
  readonly show: (result: Result | undefined) => void;
}

function Actions({ request, open, show }: ActionsProps): ReactElement {
  const { accessor, subject, isRead } = request;
  const { isGone, mayRun } = useRequestState(accessor);
  const done = useDone('approvals');
  if (isGone) return <RowAction verb="Dismiss" of={subject} run={() => forgetRequest(accessor)} />;
  const run = async (): Promise<void> => {
    show(await resultOf(request, await runApproved(request)));
    done('The request has run.');
  };
  const withdraw = async (): Promise<void> => {
    await ask('POST sys/control-group/reject', { accessor }, { namespace: signInNamespace() });
    forgetRequest(accessor);
    done('Withdrew the request.');
  };
  const action = (verb: string, act: () => Promise<void>, text: string): ReactElement => (
    <RowAction
      verb={verb}
      of={subject}
      run={() =>
        open((close) => (
          <Question title={`${verb} this request?`} action={verb} act={act} close={close}>
            <p>
              <code>{subject}</code>
            </p>
            <p>{text}</p>
          </Question>
        ))
      }
    />
  );
  return (
    <>
      {mayRun && action(isRead ? 'Open' : 'Run', run, 'It runs once, as you sent it. That uses up its approvals.')}
      {action('Withdraw', withdraw, 'It can no longer run, and its approvals are lost.')}
    </>
  );
}
