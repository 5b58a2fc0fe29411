import { useState } from 'react';
import type { ReactElement } from 'react';
import { dryRun, takeOver } from '../../import/import-job.ts';
import type { ImportPart, ReportTable } from '../../import/import-job.ts';
import { ActionButton } from '../../parts/action-button.tsx';
import { Question } from '../../parts/question.tsx';
import { ago } from '../../words/time.ts';
import { Table } from './table.tsx';

interface ReportProps {
  readonly parts: readonly ImportPart[];
  /** Data was imported since: only what is left out still matters. */
  readonly isOld: boolean;
  /** Whether the parts are known to be all of the source. */
  readonly isComplete: boolean;
}

function noteOf({ came_at: cameAt, skipped, changes }: ImportPart): string {
  if (cameAt === null) return 'new';
  return `imported ${ago(cameAt)}: ${skipped ? 'skipped' : changes ? 'changed in the source' : 'unchanged in the source'}`;
}

/** What is imported, and what is not. */
export function Report({ parts, isOld, isComplete }: ReportProps): ReactElement {
  const comes = parts.flatMap((part) =>
    Object.entries(part.comes).map(([what, count]) => [part.name, what, count, noteOf(part)]),
  );
  const changes = parts.flatMap(({ name, changes: counts }) =>
    counts ? [[name, counts.create, counts.update, counts.delete]] : [],
  );
  const rows = (which: 'stays' | 'unneeded'): ReportTable['rows'] =>
    parts.flatMap(({ name, [which]: all }) =>
      all.map(({ what, count, why, remedy }) => [name, what, count, remedy ? `${why}. Remedy: ${remedy}` : why]),
    );
  const [stays, unneeded] = [rows('stays'), rows('unneeded')];
  const columns = ['Component', 'Item', 'Count'];
  return (
    <>
      {!isOld && parts.some(({ came_at: cameAt }) => cameAt !== null) && (
        <Table
          title="Changes since the last import"
          columns={['Component', 'Create', 'Update', 'Delete']}
          rows={changes}
        />
      )}
      <Table title="Will not be imported" columns={[...columns, 'Consequence and remedy']} rows={stays} />
      {isComplete && stays.length === 0 && <p className="read">Nothing is left out.</p>}
      {!isOld && <Table title="Will be imported" columns={[...columns, 'Note']} rows={comes} />}
      {unneeded.length > 0 && (
        <details>
          <summary>Not needed here</summary>
          <Table title="Internal entries" columns={[...columns, 'Reason']} rows={unneeded} />
        </details>
      )}
    </>
  );
}

/** Starts the import or a dry run, or says why neither can start. */
export function Start({ parts }: { readonly parts: readonly ImportPart[] }): ReactElement {
  const [isAsking, setAsking] = useState(false);
  const conflicts = parts.flatMap((part) => (part.conflicts ?? []).map(({ object, reason }) => [object, reason]));
  if (conflicts.length > 0)
    return (
      <>
        <p className="refused" role="alert">
          The import would overwrite changes made in Coffer. To discard them, run{' '}
          <code>coffer operator import -overwrite</code>.
        </p>
        <Table title="Conflicts" columns={['Object', 'Reason']} rows={conflicts} />
      </>
    );
  return (
    <div className="row">
      <button type="button" className="button primary" onClick={() => setAsking(true)}>
        Start import
      </button>
      <ActionButton
        verb="Dry run"
        of="the import"
        label="Dry run"
        className="button"
        act={dryRun}
        failed="The dry run did not start."
      />
      {isAsking && (
        <Question title="Start the import?" action="Import" act={takeOver} close={() => setAsking(false)}>
          <p>
            Objects of an earlier import are updated or deleted to match the source. Its tokens become valid here too,
            including any that may have leaked.
          </p>
          <p>The imported mounts revoke no leases and rotate no passwords until the cut-over.</p>
        </Question>
      )}
    </div>
  );
}
