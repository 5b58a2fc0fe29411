import { useEffect, useRef, useState } from 'react';
import type { ReactElement } from 'react';
import type { Data } from '@coffer/api-types';
import { sentenceOf } from '../../api/api-error.ts';
import { useCapabilities } from '../../api/capabilities.ts';
import { send } from '../../api/transfer.ts';
import { Needs } from '../../parts/needs.tsx';
import { inFormWords } from '../../words/form-words.ts';
import { count } from '../../words/time.ts';
import { Table } from '../admin/table.tsx';
import type { Column } from '../admin/table.tsx';
import { nameOf } from './leftovers.tsx';
import { Sending } from './sending.tsx';

const PATH = 'sys/storage/raft/snapshot-dry-run';
const ROWS_MAX = 200;

type Preview = Data<'POST sys/storage/raft/snapshot-dry-run'>;
type PreviewedObject = Preview['objects'][number];

const HEADINGS: Readonly<Record<PreviewedObject['outcome'], string>> = {
  kept: 'Would be kept',
  repeated: 'Would be repeated',
  not_repeated: 'Would not be repeated',
  rolled_back: 'Would be rolled back, like all other data',
  left_behind: 'Would be left behind in other systems',
};

const COLUMNS: readonly Column<PreviewedObject>[] = [
  {
    title: 'Object',
    cell: ({ outcome, name, details = {} }) => (outcome === 'left_behind' ? nameOf({ name, details }) : name),
    note: ({ namespace, mount }) => namespace + mount,
  },
  { title: 'Kind', cell: ({ kind }) => kind },
];
const REMEDY: Column<PreviewedObject> = { title: 'What to do afterwards', isWide: true, cell: ({ remedy }) => remedy };

function Result({ preview }: { readonly preview: Preview }): ReactElement {
  const { objects, omitted_count: omittedCount, complete, usable, warning } = preview;
  return (
    <section aria-label="Result of the dry run">
      <p className={complete && usable ? 'read' : 'read warn'} role="status">
        Nothing was changed.{' '}
        {complete ? 'All revoked credentials would stay revoked.' : 'A revoked credential may be valid again.'}
        {!usable && ' The restored data would not be usable.'}
      </p>
      {warning && <p className="read">The restore would report: {inFormWords(warning)}</p>}
      {[...Map.groupBy(objects, ({ outcome }) => outcome)].map(([outcome, rows]) => (
        <section key={outcome}>
          <h3>{HEADINGS[outcome]}</h3>
          <Table
            rows={rows.slice(0, ROWS_MAX)}
            keyOf={(_, index) => String(index)}
            columns={rows.some(({ remedy }) => remedy) ? [...COLUMNS, REMEDY] : COLUMNS}
            empty=""
          />
          {rows.length > ROWS_MAX && (
            <p className="foot">
              The first {ROWS_MAX} of {rows.length} are shown.
            </p>
          )}
        </section>
      ))}
      {omittedCount > 0 && <p className="foot">The server has omitted {count(omittedCount, 'object')}.</p>}
    </section>
  );
}

/** Asks the cluster what a restore of this file would keep, repeat and leave behind. */
export function DryRun({ file, isForced }: { readonly file: File; readonly isForced: boolean }): ReactElement | null {
  const { may, known } = useCapabilities([PATH]);
  const [preview, setPreview] = useState<Preview>();
  const [failure, setFailure] = useState('');
  const [sent, setSent] = useState<number>();
  const running = useRef<AbortController>(undefined);
  useEffect(() => () => running.current?.abort(), []);
  const run = async (): Promise<void> => {
    const control = new AbortController();
    running.current = control;
    setPreview(undefined);
    setFailure('');
    setSent(0);
    try {
      const query = { force: String(isForced) };
      const { data } = await send(PATH, file, { signal: control.signal, progress: setSent, query });
      if (data) setPreview(data as Preview);
      else setFailure('The dry run returned no result.');
    } catch (error) {
      if (!control.signal.aborted) setFailure(`The dry run failed. ${inFormWords(sentenceOf(error))}`);
    } finally {
      setSent(undefined);
    }
  };
  if (!may(PATH, 'update') || !may(PATH, 'sudo'))
    return known ? <Needs what="A dry run" capability="update" needsSudo path={PATH} /> : null;
  if (sent !== undefined)
    return <Sending sent={sent} size={file.size} stop={() => running.current?.abort()} isDryRun />;
  return (
    <>
      <p className="row">
        <button type="button" className="button" onClick={() => void run()}>
          Dry run
        </button>
      </p>
      {preview && <Result preview={preview} />}
      {failure && (
        <p className="refused" role="alert">
          {failure}
        </p>
      )}
    </>
  );
}
