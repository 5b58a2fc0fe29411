import { useState } from 'react';
import type { ReactElement } from 'react';
import { sentenceOf } from '../../api/api-error.ts';
import { askDeclared } from '../../engines/ask-declared.ts';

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
  const [isAsking, setAsking] = useState(false);
  const ask = async (): Promise<void> => {
    setAsking(true);
    try {
      await askDeclared('POST', path);
      found({ isWell: true, text: 'The connection and the credentials work.' });
    } catch (error) {
      found({ isWell: false, text: sentenceOf(error) });
    } finally {
      setAsking(false);
    }
  };
  return (
    <button type="button" className="link" disabled={isAsking} aria-label={`Test, ${name}`} onClick={() => void ask()}>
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
