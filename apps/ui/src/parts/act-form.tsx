import type { ReactElement, ReactNode } from 'react';
import { FormFailure } from './form-failure.tsx';
import { useAction } from './use-action.ts';

interface ActFormProps {
  readonly children?: ReactNode;
  /** Names what happens. */
  readonly action: string;
  readonly isReady?: boolean;
  readonly act: () => Promise<unknown>;
  /** Announced once `act` has succeeded, and the page shows the change. */
  readonly done?: string;
}

/** Fields with the button that uses them. What failed is said below it. */
export function ActForm({ children, action, isReady = true, act, done }: ActFormProps): ReactElement {
  const { run, isBusy, failure } = useAction();
  return (
    <form
      className="form"
      aria-busy={isBusy}
      onSubmit={(event) => {
        event.preventDefault();
        run({ act, done, failed: 'The request failed.' });
      }}
    >
      {children}
      <p className="row">
        <button className="button" disabled={isBusy || !isReady}>
          {action}
        </button>
      </p>
      <FormFailure {...failure} />
    </form>
  );
}
