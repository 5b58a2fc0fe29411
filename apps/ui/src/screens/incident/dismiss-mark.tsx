import type { ReactElement } from 'react';
import { ApiError } from '../../api/api-error.ts';
import { ask } from '../../api/ask.ts';
import { useCapabilities } from '../../api/capabilities.ts';
import { ActionButton } from '../../parts/action-button.tsx';
import { EXPOSED } from './incident-api.ts';

async function dismiss(path: string): Promise<void> {
  const response = await ask('DELETE sys/incidents/exposed/{path}', { path });
  // Only a secret without a mark gets a response with a body.
  if (response) throw new ApiError(409, `${path} is no longer marked as exposed`);
}

/** Ends the exposure mark of a secret, after a confirmation. Nothing if the session may not. */
export function DismissMark({ path }: { readonly path: string }): ReactElement | null {
  const markPath = `${EXPOSED}/${path}`;
  const { may } = useCapabilities([markPath]);
  if (!may(markPath, 'sudo') || !may(markPath, 'delete')) return null;
  return (
    <ActionButton
      verb="Dismiss…"
      confirmVerb="Dismiss"
      of={`the mark of ${path}`}
      label={`Dismiss the mark of ${path}`}
      className="button"
      takesAway
      confirm={
        <p>
          <code>{path}</code> still holds values that a leaked token has read. Dismiss the mark only if they are not
          secret, such as a user name. The audit log records the dismissal.
        </p>
      }
      act={() => dismiss(path)}
      done={`Dismissed the mark of ${path}.`}
      failed="Not dismissed."
    />
  );
}
