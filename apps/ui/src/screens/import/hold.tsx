import { useState } from 'react';
import type { ReactElement } from 'react';
import { acceptLeftBehind, cutOver, useImportCheck, useImportHold } from '../../import/import-hold.ts';
import type { ImportHold } from '../../import/import-hold.ts';
import type { ImportState } from '../../import/import-job.ts';
import { Failure } from '../../parts/failure.tsx';
import { Question } from '../../parts/question.tsx';
import { count, moment } from '../../words/time.ts';

/** The imported mounts that are on hold, and the cut-over. */
export function Hold({ state }: { readonly state: ImportState }): ReactElement | null {
  const { data: hold, error, refetch } = useImportHold(state);
  if (error) return <Failure error={error} path="sys/import-hold" retry={refetch} />;
  if (!hold) return null;
  const sources = [...new Set(hold.mounts.map(({ source }) => source))];
  return (
    <>
      {sources.map((id) => (
        <Source key={id} id={id} hold={hold} />
      ))}
      {Object.entries(hold.cut_overs).map(([id, time]) => (
        <p key={id} className="read">
          Cut over from the source <code>{id}</code> on {moment(time)}.
        </p>
      ))}
    </>
  );
}

/** Why the server would reject a cut-over that is not forced. */
function obstacleOf({ unfinished, rejected }: ImportHold, id: string): string | undefined {
  if (unfinished?.includes(id)) return 'The last import is unfinished. Run it to its end before the cut-over.';
  const components = rejected?.[id]?.join(', ');
  return components && `The last import has rejected objects in: ${components}. Fix the causes and run it again.`;
}

function Problems({ source }: { readonly source: string }): ReactElement | ReactElement[] {
  const { data, error, refetch } = useImportCheck(source);
  if (error) return <Failure error={error} path="sys/import-check" retry={refetch} />;
  if (!data) return <p role="status">Checking the plugins, and what stays behind…</p>;
  return data.problems.map((problem) => <p key={problem}>{problem}</p>);
}

interface SourceProps {
  readonly id: string;
  readonly hold: ImportHold;
}

function CutOverQuestion({ id, hold, close }: SourceProps & { readonly close: () => void }): ReactElement {
  const [isStopped, setStopped] = useState(false);
  const [isAccepted, setAccepted] = useState(false);
  const [isForced, setForced] = useState(false);
  const obstacle = obstacleOf(hold, id);
  const leftBehind = (hold.left_behind ?? []).filter(({ source }) => source === id);
  const components = [...new Set(leftBehind.map(({ component }) => component))];
  const act = async (): Promise<void> => {
    for (const component of components) await acceptLeftBehind(id, component);
    await cutOver(id, isForced);
  };
  const isReady = isStopped && (isAccepted || components.length === 0) && (isForced || obstacle === undefined);
  return (
    <Question
      title="Cut over to Coffer?"
      action="Cut over"
      takesAway
      isReady={isReady}
      act={act}
      done="Cut over."
      close={close}
    >
      <p>
        Coffer starts to revoke the imported leases when they expire, and to rotate passwords. This cannot be undone,
        and afterwards only what stayed behind can be imported.
      </p>
      <Problems source={id} />
      {obstacle !== undefined && (
        <>
          <p>{obstacle}</p>
          <label className="check">
            <input type="checkbox" checked={isForced} onChange={({ target }) => setForced(target.checked)} />
            Cut over regardless, with an incomplete import and even if a plugin fails
          </label>
        </>
      )}
      {components.length > 0 && (
        <label className="check">
          <input type="checkbox" checked={isAccepted} onChange={({ target }) => setAccepted(target.checked)} />
          Accept what stays behind in: {components.join(', ')}
        </label>
      )}
      <label className="check">
        <input type="checkbox" checked={isStopped} onChange={({ target }) => setStopped(target.checked)} />
        The source server is stopped or sealed
      </label>
    </Question>
  );
}

function Source({ id, hold }: SourceProps): ReactElement {
  const mounts = hold.mounts.filter(({ source }) => source === id);
  const obstacle = obstacleOf(hold, id);
  const [isAsking, setAsking] = useState(false);
  return (
    <section className="import-source">
      <h2>Staged until the cut-over</h2>
      <p className="read">
        Staged mounts revoke no leases, rotate no passwords and issue no dynamic credentials. Import a newer snapshot to
        catch up, verify, and then cut over.
      </p>
      <details>
        <summary>
          {count(mounts.length, 'mount')} of the source <code>{id}</code>
        </summary>
        <p className="import-paths">{mounts.map(({ path }) => path).join(', ')}</p>
      </details>
      {obstacle !== undefined && <p className="read">{obstacle}</p>}
      <p>
        <button type="button" className="button" onClick={() => setAsking(true)}>
          Cut over…
        </button>
      </p>
      {isAsking && <CutOverQuestion id={id} hold={hold} close={() => setAsking(false)} />}
    </section>
  );
}
