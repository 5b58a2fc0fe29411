import type { ReactElement } from 'react';
import { sentenceOf } from '../api/api-error.ts';
import { say } from './said.tsx';
import { saveFile } from './save-file.ts';

interface ExportButtonsProps {
  /** The start of the file's name. */
  readonly kind: string;
  readonly report: { readonly generated_time: string };
  readonly csv: () => Promise<string>;
}

export function ExportButtons({ kind, report, csv }: ExportButtonsProps): ReactElement {
  const name = `${kind}-${report.generated_time.replaceAll(':', '')}`;
  const exportJson = (): void => saveFile(`${name}.json`, `${JSON.stringify(report, null, 2)}\n`);
  const exportCsv = async (): Promise<void> => {
    say('Creating the CSV file.');
    try {
      // The byte order mark tells a spreadsheet that the file is UTF-8.
      saveFile(`${name}.csv`, `\uFEFF${await csv()}`);
    } catch (error) {
      say(`The report was not exported. ${sentenceOf(error)}`);
    }
  };
  return (
    <>
      <button type="button" className="button" onClick={exportJson}>
        Export JSON
      </button>
      <button type="button" className="button" onClick={() => void exportCsv()}>
        Export CSV
      </button>
    </>
  );
}
