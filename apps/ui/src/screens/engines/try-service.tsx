import type { ReactElement } from 'react';
import { sentenceOf } from '../../api/api-error.ts';
import { askDeclared } from '../../engines/ask-declared.ts';
import { useAction } from '../../parts/use-action.ts';

interface TryServiceProps {
  /** Where the engine tells whether the service answers. */
  readonly path: string;
  /** What is tried, for those who do not see where the button stands. */
  readonly name: string;
  /** Is told what was found. */
  readonly found: (finding: Finding) => void;
}

/** What became of a try. */
export interface Finding {
  readonly isWell: boolean;
  readonly text: string;
}

/** Has an engine ask its service whether it answers, and lets the engine in. */
export function TryService({ path, name, found }: TryServiceProps): ReactElement {
  const { run, isBusy } = useAction();
  const test = (): void =>
    run({
      act: () => askDeclared('POST', path),
      failed: 'The test failed.',
      after: () => found({ isWell: true, text: 'The connection and the credentials work.' }),
      onFailure: ({ error }) => found({ isWell: false, text: sentenceOf(error) }),
    });
  return (
    <button type="button" className="link" disabled={isBusy} aria-label={`Test, ${name}`} onClick={test}>
      Test
    </button>
  );
}

interface FoundRowProps {
  readonly finding: Finding | undefined;
  readonly columns: number;
}

/** The finding, below the row of what was tried. */
export const FoundRow = ({ finding, columns }: FoundRowProps): ReactElement | null =>
  finding ? (
    <tr className="below">
      <td colSpan={columns} role="status" className={finding.isWell ? '' : 'bad'}>
        {finding.text}
      </td>
    </tr>
  ) : null;
