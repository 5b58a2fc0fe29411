import { useState } from 'react';
import type { ReactElement } from 'react';
import { commandOf } from '../../api/copies.ts';
import { IMPORT_JOB, isUnderWay, stopImport, useImportJob } from '../../import/import-job.ts';
import type { ImportJob } from '../../import/import-job.ts';
import { ActionButton } from '../../parts/action-button.tsx';
import { Failure } from '../../parts/failure.tsx';
import { PageHead } from '../../parts/page-head.tsx';
import { Wait } from '../../parts/wait.tsx';
import { moment } from '../../words/time.ts';
import { Hold } from './hold.tsx';
import { KeysForm } from './keys-form.tsx';
import { Report, Start } from './report.tsx';
import { Results } from './results.tsx';
import { SourceForm, VerifyForm } from './source-form.tsx';
import { sentenceOn } from './sentence-on.ts';
import { Table } from './table.tsx';
import './import.css';

const SOURCES = new Map([
  ['snapshot', 'a snapshot'],
  ['audit log', 'an audit log'],
]);

/** Takes over the data of a Vault or OpenBao, step by step. */
export function ImportScreen(): ReactElement {
  const { data: job, error, isPending, refetch } = useImportJob();
  const [wasUnderWay, setUnderWay] = useState(false);
  const [isStopped, setStopped] = useState(false);
  // It was there a moment ago, and nobody here has stopped it: its node leads no more.
  const isLost = wasUnderWay && !isStopped && job?.state === 'none';
  if (job && isUnderWay(job) && !wasUnderWay) {
    setUnderWay(true);
    setStopped(false);
  }
  // It came to its end.
  if (job && wasUnderWay && !isUnderWay(job) && job.state !== 'none') setUnderWay(false);
  return (
    <>
      <PageHead
        title="Import"
        copies={{ 'Command line': commandOf('operator import', [], 'vault.snap') }}
        action={job && isUnderWay(job) && <Stop job={job} stopped={() => setStopped(true)} />}
      >
        <p className="read" aria-live="polite">
          {isLost
            ? 'The import was interrupted: its node is down or is no longer the leader. Imported data is kept. Choose the source again to resume.'
            : job && sentenceOn(job)}
        </p>
      </PageHead>
      {error && <Failure error={error} path={IMPORT_JOB} retry={refetch} />}
      {isPending && <Wait />}
      {job && !error && <Step job={job} begun={() => setUnderWay(false)} />}
    </>
  );
}

/** What there is to do and to see now. */
function Step({ job, begun }: { readonly job: ImportJob; readonly begun: () => void }): ReactElement {
  const { state, source, begun_at: begunAt, begun_by: begunBy, parts, results, dry_run: isDryRun = false } = job;
  return (
    <>
      {job.verification?.tables.map((table) => (
        <Table key={table.title} {...table} />
      ))}
      {!isUnderWay(job) && <Hold state={state} />}
      {!isUnderWay(job) && <SourceForm isAgain={state !== 'none'} begun={begun} />}
      {!isUnderWay(job) && <VerifyForm begun={begun} />}
      {state === 'ready' && <Start parts={parts} />}
      {state === 'locked' && <KeysForm key={job.error} needed={job.keys_needed} failure={job.error} />}
      {results.length > 0 && <Results results={results} isDryRun={isDryRun} />}
      {parts.length > 0 && (
        <Report
          parts={parts}
          isComplete={state !== 'surveying' && state !== 'failed'}
          isOld={results.length > 0 && !isDryRun}
        />
      )}
      {begunAt !== null && (
        <p className="foot">
          From {SOURCES.get(source) ?? source}, started by {begunBy} on {moment(begunAt)}.
        </p>
      )}
    </>
  );
}

function Stop({ job, stopped }: { readonly job: ImportJob; readonly stopped: () => void }): ReactElement {
  const stop = async (): Promise<void> => {
    await stopImport();
    stopped();
  };
  const kept =
    job.state === 'running' && !job.dry_run
      ? 'Imported data is kept. To resume later, provide the source again.'
      : 'Nothing was changed yet.';
  return (
    <ActionButton
      verb="Stop"
      of="the import"
      label="Stop"
      className="button"
      takesAway
      act={stop}
      done="Stopped."
      failed="Not stopped."
      confirm={`${kept} The snapshot, the keys and the token of the source server are discarded.`}
    />
  );
}
