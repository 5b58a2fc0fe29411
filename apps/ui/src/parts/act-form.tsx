import { useState } from 'react';
import type { ReactElement, ReactNode } from 'react';
import { FormFailure } from './form-failure.tsx';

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
  const [failure, setFailure] = useState<unknown>();
  const go = async (): Promise<void> => {
    setBusy(true);
    setFailure(undefined);
    try {
      await act();
    } catch (error) {
      setFailure(error);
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
      <FormFailure what="The request failed." error={failure} />
    </form>
  );
}
