import { useState } from 'react';
import type { ReactElement } from 'react';
import { TARGETS, exportValues, reimportWarnings } from '@coffer/secret-files';
import type { Target } from '@coffer/secret-files';
import { copy } from '../../parts/copy.ts';
import { Question } from '../../parts/question.tsx';
import { say } from '../../parts/said.tsx';
import { saveFile } from '../../parts/save-file.ts';
import type { Values } from '../../secrets/store.ts';
import { Warnings } from '../engines/settings/warnings.tsx';

interface ExportDialogProps {
  /** The file name, without an extension. */
  readonly name: string;
  readonly values: Values;
  /** What the user should know about these values. */
  readonly warnings?: readonly string[];
  readonly close: () => void;
}

/** A download cannot mask values in a workflow's log, so only the CLI exports for GitHub Actions. */
type FileTarget = Exclude<Target, 'github-actions'>;
const OFFERED = TARGETS.filter((target) => target !== 'github-actions');

const FILES: Readonly<Record<FileTarget, { readonly label: string; readonly extension: string }>> = {
  shell: { label: 'Shell script (sh, bash)', extension: 'sh' },
  node: { label: '.env for Node', extension: 'env' },
  'dotenv-expand': { label: '.env for Next.js or dotenv-expand', extension: 'env' },
  'python-dotenv': { label: '.env for python-dotenv', extension: 'env' },
  docker: { label: '.env for docker run', extension: 'env' },
  compose: { label: '.env for Docker Compose', extension: 'env' },
  json: { label: 'JSON', extension: 'json' },
  yaml: { label: 'YAML', extension: 'yaml' },
};

/** Downloads or copies all keys of a secret, without showing a value. */
export function ExportDialog({ name, values, warnings: given = [], close }: ExportDialogProps): ReactElement {
  const [target, setTarget] = useState<FileTarget>('json');
  const { label, extension } = FILES[target];
  const { text, errors, warnings } = exportValues(values, target);
  const notes =
    text === undefined
      ? [...given, ...errors, ...warnings, 'Choose another target.']
      : [...given, ...warnings, ...reimportWarnings(values, target)];
  const file = `${name}.${extension}`;
  const download = async (): Promise<void> => {
    if (text === undefined) return;
    saveFile(file, text);
    say(`Exported ${file}.`);
  };
  return (
    <Question title={`Export ${name}`} action="Download" isReady={text !== undefined} act={download} close={close}>
      <div className="form">
        <p>The export contains the values in plaintext. Choose what will read it: programs differ in their quoting.</p>
        <label className="field">
          Target
          <select value={target} onChange={(event) => setTarget(event.target.value as FileTarget)}>
            {OFFERED.map((each) => (
              <option key={each} value={each}>
                {FILES[each].label}
              </option>
            ))}
          </select>
        </label>
        {notes.length > 0 && <Warnings warnings={notes} />}
        {text !== undefined && (
          <p>
            <button type="button" className="link" onClick={() => void copy(text, `${name} as ${label}`).then(close)}>
              Copy to the clipboard
            </button>
          </p>
        )}
      </div>
    </Question>
  );
}
