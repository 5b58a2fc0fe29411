import { useState } from 'react';
import type { ReactElement } from 'react';
import { useQueryClient } from '@tanstack/react-query';
import { ask } from '../../api/ask.ts';
import { useCapabilities } from '../../api/capabilities.ts';
import { Question } from '../../parts/question.tsx';
import { say } from '../../parts/said.tsx';
import { EXPOSED } from './incident-api.ts';

/** Ends the exposure mark of a secret, after a confirmation. Nothing if the session may not. */
export function DismissMark({ path }: { readonly path: string }): ReactElement | null {
  const markPath = `${EXPOSED}/${path}`;
  const { may } = useCapabilities([markPath]);
  const queries = useQueryClient();
  const [isAsking, setAsking] = useState(false);
  if (!may(markPath, 'sudo') || !may(markPath, 'delete')) return null;
  const dismiss = async (): Promise<void> => {
    await ask('DELETE sys/incidents/exposed/{path}', { path });
    say(`Dismissed the mark of ${path}.`);
    await queries.invalidateQueries({ queryKey: ['exposed'] });
  };
  return (
    <>
      <button
        type="button"
        className="button"
        aria-label={`Dismiss the mark of ${path}`}
        onClick={() => setAsking(true)}
      >
        Dismiss…
      </button>
      {isAsking && (
        <Question title="Dismiss this mark?" action="Dismiss" takesAway act={dismiss} close={() => setAsking(false)}>
          <p>
            <code>{path}</code> still holds values that a leaked token has read. Dismiss the mark only if they are not
            secret, such as a user name. The audit log records the dismissal.
          </p>
        </Question>
      )}
    </>
  );
}
