import { useState } from 'react';
import type { ReactElement, ReactNode } from 'react';
import { notDone } from './not-done.ts';

interface ActFormProps {
  readonly children?: ReactNode;
  /** Names what happens. */
  readonly action: string;
  readonly isReady?: boolean;
  readonly act: () => Promise<unknown>;
}

/** Fields with the button that uses them. What failed is said below it. */
export function ActForm({ children, action, isReady = true, act }: ActFormProps): ReactElement {
  const [isBusy, setBusy] = useState(false);
  const [failure, setFailure] = useState('');
  const go = async (): Promise<void> => {
    setBusy(true);
    setFailure('');
    try {
      await act();
    } catch (error) {
      setFailure(notDone('The request failed.', error));
    } finally {
      setBusy(false);
    }
  };
  return (
    <form
      className="form"
      aria-busy={isBusy}
      onSubmit={(event) => {
        event.preventDefault();
        void go();
      }}
    >
      {children}
      <p className="row">
        <button className="button" disabled={isBusy || !isReady}>
          {action}
        </button>
      </p>
      <p className="refused" role="alert">
        {failure}
      </p>
    </form>
  );
}
