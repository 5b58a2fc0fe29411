import { useCallback, useState } from 'react';
import type { ReactElement } from 'react';
import { ApiError } from '../../api/api-error.ts';
import type { Capability } from '../../api/capabilities.ts';
import { checkedWrite, confirmBlindWrite } from '../../api/preconditions.ts';
import { bodyOf } from '../../engines/api-document.ts';
import type { Resource } from '../../engines/api-document.ts';
import { askDeclared } from '../../engines/ask-declared.ts';
import { labelOf } from '../../engines/labels.ts';
import { unseenOverwrites } from '../../engines/unseen-overwrites.ts';
import { ActionButton } from '../../parts/action-button.tsx';
import { Dependents } from '../../parts/dependents.tsx';
import { FormFailure } from '../../parts/form-failure.tsx';
import type { Lease } from '../../parts/lease-life.tsx';
import { useAction } from '../../parts/use-action.ts';
import { listed } from '../../words/time.ts';
import { Answer } from './answer.tsx';
import { MountFieldInput } from './field-input.tsx';

type Data = Readonly<Record<string, unknown>>;

interface Told extends Lease {
  readonly data?: Data | null;
}

interface ResourceActionsProps {
  readonly mount: string;
  readonly path: string;
  readonly resource: Resource;
  readonly may: (...any: readonly Capability[]) => boolean;
  /** What is in the form: it stays while somebody corrects the name of the thing. */
  readonly typed: ReadonlyMap<string, string>;
  readonly setTyped: (typed: ReadonlyMap<string, string>) => void;
}

/** What is stored at a path; undefined if nothing is. Some engines respond with 400 for that. @throws ApiError */
async function readCurrent(path: string): Promise<Told | undefined> {
  try {
    return await askDeclared<Told>('GET', path);
  } catch (error) {
    if (error instanceof ApiError && [400, 404].includes(error.status)) return undefined;
    throw error;
  }
}

/** Shows the stored object if a write would replace values that the user has not seen. @throws ApiError 409 then */
async function assertSeen(
  path: string,
  body: Data,
  shown: Told | undefined,
  show: (stored?: Told) => void,
): Promise<void> {
  const current = await readCurrent(path);
  const unseen = unseenOverwrites(body, current?.data ?? {}, shown?.data ?? {});
  if (unseen.length === 0) return;
  show(current);
  const fields = listed(unseen.map(labelOf));
  throw new ApiError(409, `This overwrites ${fields}. Review the stored values above, and write again`);
}

/** Sends a request to a declared path. @throws ApiError */
async function send(method: 'GET' | 'POST' | 'DELETE', path: string, body?: Data): Promise<Told | undefined> {
  try {
    return await askDeclared<Told>(method, path, body);
  } catch (error) {
    throw error instanceof ApiError && error.status === 404
      ? new ApiError(404, 'Nothing was found at this path')
      : error;
  }
}

/** Reads, writes and deletes one thing, as far as the session may. */
export function ResourceActions({ mount, path, resource, may, typed, setTyped }: ResourceActionsProps): ReactElement {
  const [answer, setAnswer] = useState<Told>();
  const closeAnswer = useCallback(() => setAnswer(undefined), []);
  const { run, isBusy, failure } = useAction();
  const read = (): void => run({ act: () => send('GET', path), after: setAnswer, done: 'Read.', failed: 'Not read.' });
  const sendBody = async (body: Data): Promise<Told | undefined> => {
    const post = (): Promise<Told | undefined> => send('POST', path, body);
    // A read of a path that cannot be deleted may generate credentials.
    if (!resource.canRead || !resource.canDelete) return post();
    if (may('read')) return checkedWrite(() => assertSeen(path, body, answer, setAnswer), post);
    await confirmBlindWrite(path, Object.keys(body).map(labelOf));
    return post();
  };
  const write = async (): Promise<void> => {
    setAnswer(await sendBody(bodyOf(resource.fields, typed)));
    // It may be a password, and is where it belongs now.
    setTyped(new Map());
  };
  const mayWrite = resource.canWrite && may('update', 'create');
  return (
    <>
      <div className="row">
        {resource.canRead && may('read') && (
          <button type="button" className="button" disabled={isBusy} onClick={read}>
            Read
          </button>
        )}
        {resource.canDelete && may('delete') && <DeleteResource path={path} deleted={setAnswer} />}
      </div>
      {answer?.data && (
        <Answer
          data={answer.data}
          fields={resource.fields}
          lease={answer.lease_id ? answer : undefined}
          close={closeAnswer}
        />
      )}
      {mayWrite && (
        <form
          className="form"
          onSubmit={(event) => {
            event.preventDefault();
            run({ act: write, done: 'Written.', failed: 'Not written.' });
          }}
        >
          <h2>Write</h2>
          <p className="hint">Empty fields are not sent.</p>
          {resource.fields.map((field) => (
            <MountFieldInput
              mount={mount}
              key={field.name}
              field={field}
              label={labelOf(field.name)}
              value={typed.get(field.name) ?? ''}
              type={(text) => setTyped(new Map([...typed, [field.name, text]]))}
            />
          ))}
          <button className="button primary" disabled={isBusy}>
            Write
          </button>
          <FormFailure {...failure} />
        </form>
      )}
      {!mayWrite && <FormFailure {...failure} />}
    </>
  );
}

interface DeleteResourceProps {
  readonly path: string;
  readonly deleted: (response: Told | undefined) => void;
}

const DeleteResource = ({ path, deleted }: DeleteResourceProps): ReactElement => (
  <ActionButton
    verb="Delete"
    of={path}
    label="Delete"
    takesAway
    confirm={
      <>
        <p>This takes effect immediately and cannot be undone.</p>
        <Dependents path={path} />
      </>
    }
    act={() => send('DELETE', path)}
    done="Deleted."
    failed="Not deleted."
    after={deleted}
  />
);
