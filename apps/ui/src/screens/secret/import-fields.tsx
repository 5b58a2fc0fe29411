import { useMemo, useRef, useState } from 'react';
import type { ReactElement } from 'react';
import {
  FORMATS,
  ImportError,
  detectFormat,
  differing,
  importWarnings,
  parseImport,
  readTextFile,
  textOf,
} from '@coffer/secret-files';
import type { Format } from '@coffer/secret-files';
import { Warnings } from '../engines/settings/warnings.tsx';
import type { Snapshot } from '../../secrets/secret-draft.ts';
import type { Values } from '../../secrets/store.ts';
import { count } from '../../words/time.ts';
import './import.css';

interface Source {
  readonly text: string;
  /** Undefined for pasted text. */
  readonly fileName?: string;
  /** Why the file could not be read. */
  readonly failure?: string;
}

interface Parsed {
  readonly values?: Values;
  readonly failure?: string;
}

function parse({ text, fileName, failure }: Source, format: Format): Parsed {
  if (failure !== undefined) return { failure };
  if (text.trim() === '') return fileName === undefined ? {} : { failure: 'The file is empty.' };
  try {
    return { values: parseImport(text, format) };
  } catch (error) {
    return { failure: error instanceof ImportError ? error.message : `The text cannot be read as ${format}.` };
  }
}

/**
 * Inputs for pasted text or a file, with a preview. Nothing leaves the browser before the caller saves.
 *
 * @param stored the secret that the keys are merged into
 */
export function useImportFields(
  stored: Snapshot,
  hasPreview = true,
): { values: Values | undefined; fields: ReactElement } {
  const [source, setSource] = useState<Source>({ text: '' });
  const [chosen, setChosen] = useState<Format>();
  const fileInput = useRef<HTMLInputElement>(null);
  const format = chosen ?? detectFormat(source.text, source.fileName);
  const { values, failure } = useMemo(() => parse(source, format), [source, format]);
  const warnings = values ? importWarnings(values, format) : [];
  const upload = (file: File | undefined): void => {
    if (!file) return setSource({ text: '' });
    readTextFile(file).then(
      (text) => setSource({ text, fileName: file.name }),
      (error: unknown) =>
        setSource({ text: '', failure: error instanceof ImportError ? error.message : 'The file cannot be read.' }),
    );
  };
  const fields = (
    <>
      <label className="field">
        Paste .env, JSON or YAML
        <textarea
          className="short"
          autoComplete="off"
          spellCheck={false}
          value={source.fileName === undefined ? source.text : ''}
          onChange={(event) => {
            if (fileInput.current) fileInput.current.value = '';
            setSource({ text: event.target.value });
          }}
        />
      </label>
      <div className="import-source">
        <label className="field">
          Or upload a file
          <input ref={fileInput} type="file" onChange={(event) => upload(event.target.files?.[0])} />
        </label>
        <label className="field">
          Format
          <select value={chosen ?? ''} onChange={(event) => setChosen(FORMATS.find((f) => f === event.target.value))}>
            <option value="">Detect</option>
            {FORMATS.map((name) => (
              <option key={name}>{name}</option>
            ))}
          </select>
        </label>
      </div>
      <p role="status">
        {failure !== undefined && <span className="refused">{failure}</span>}
        {values && `${count(Object.keys(values).length, 'key')}, read as ${format}.`}
      </p>
      {warnings.length > 0 && <Warnings warnings={warnings} />}
      {values && hasPreview && <Preview values={values} stored={stored} />}
    </>
  );
  return { values, fields };
}

/** Describes a value without showing it. */
function shapeOf(value: unknown): string {
  if (typeof value !== 'string') {
    const json = JSON.stringify(value);
    return { '{': 'object', '[': 'list', n: 'null', t: 'boolean', f: 'boolean' }[json.charAt(0)] ?? 'number';
  }
  if (value === '') return 'empty';
  const lines = value.replace(/\n$/, '').split('\n').length;
  return lines > 1 ? count(lines, 'line') : count(Array.from(value).length, 'character');
}

interface PreviewProps {
  readonly values: Values;
  readonly stored: Snapshot;
}

/** What an import does to a key, as far as the user may know it. */
function changeOf(key: string, value: unknown, { names, values }: Snapshot): ReactElement | string {
  if (!names) return <b className="warn">Added or replaced</b>;
  if (!names.includes(key)) return 'New';
  const isSame = values && differing({ value: values[key] }, { value }).length === 0;
  return isSame ? 'Unchanged' : <b className="warn">Replaced</b>;
}

function Preview({ values, stored }: PreviewProps): ReactElement {
  const [isShown, setShown] = useState(false);
  const keys = Object.keys(values);
  return (
    <>
      <label className="check">
        <input type="checkbox" checked={isShown} onChange={(event) => setShown(event.target.checked)} />
        Show values
      </label>
      <table className="import-preview" aria-label="Preview">
        <thead>
          <tr>
            <th>Key</th>
            <th>Value</th>
            <th>Change</th>
          </tr>
        </thead>
        <tbody>
          {keys.map((key) => (
            <tr key={key}>
              <th scope="row">{key}</th>
              <td>{isShown ? <code>{textOf(values[key])}</code> : shapeOf(values[key])}</td>
              <td>{changeOf(key, values[key], stored)}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </>
  );
}
