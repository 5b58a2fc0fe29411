import { useState } from 'react';
import type { ReactElement } from 'react';
import { ChoiceBar } from '../../parts/choice-bar.tsx';
import { copy } from '../../parts/copy.ts';
import { Question } from '../../parts/question.tsx';
import { say } from '../../parts/said.tsx';
import { saveFile } from '../../parts/save-file.ts';
import { exportValues } from '../../secrets/export-file.ts';
import { FORMATS } from '../../secrets/import-file.ts';
import type { Format } from '../../secrets/import-file.ts';
import type { Values } from '../../secrets/store.ts';
import { Warnings } from '../engines/settings/warnings.tsx';

interface ExportDialogProps {
  /** The file name, without an extension. */
  readonly name: string;
  readonly values: Values;
  readonly close: () => void;
}

const EXTENSIONS: Readonly<Record<Format, string>> = { '.env': 'env', JSON: 'json', YAML: 'yaml' };

/** Downloads or copies all keys of a secret, without showing a value. */
export function ExportDialog({ name, values, close }: ExportDialogProps): ReactElement {
  const [format, setFormat] = useState<Format>('JSON');
  const { text, losses } = exportValues(values, format);
  const file = `${name}.${EXTENSIONS[format]}`;
  const anyway = losses.length > 0 ? ' anyway' : '';
  const download = (): Promise<void> => {
    saveFile(file, text);
    say(`Exported ${file}.`);
    return Promise.resolve();
  };
  return (
    <Question title={`Export ${name}`} action={`Download${anyway}`} act={download} close={close}>
      <div className="form">
        <p>The export contains the values in plaintext.</p>
        <ChoiceBar label="Format" choices={FORMATS} chosen={format} choose={setFormat} />
        {losses.length > 0 && <Warnings warnings={losses} />}
        <p>
          <button type="button" className="link" onClick={() => void copy(text, `${name} as ${format}`).then(close)}>
            Copy to the clipboard{anyway}
          </button>
        </p>
      </div>
    </Question>
  );
}
