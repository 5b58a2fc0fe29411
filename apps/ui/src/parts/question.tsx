import { useEffect, useId, useRef, useState } from 'react';
import type { ReactElement, ReactNode } from 'react';
import { asConfirmed } from '../api/consequences.ts';
import { FormFailure } from './form-failure.tsx';

interface QuestionProps {
  readonly title: string;
  /** What follows from it. */
  readonly children: ReactNode;
  /** Names what happens: the same verb as in the message after it. */
  readonly action: string;
  readonly takesAway?: boolean;
  readonly isReady?: boolean;
  /** The dialog stays while it runs, and tells when it fails. */
  readonly act: () => Promise<unknown>;
  readonly close: () => void;
  readonly closeLabel?: string;
  /** Starts the message of a failure, for an action that can stop halfway. */
  readonly failed?: string;
}

/** Asks before something is done. Focus goes in, Escape closes, focus returns. */
export function Question(props: QuestionProps): ReactElement {
  const { title, children, action, takesAway = false, isReady = true, act, close } = props;
  const titleId = useId();
  const dialog = useRef<HTMLDialogElement>(null);
  const [state, setState] = useState<{ isBusy: boolean; failure?: unknown }>({ isBusy: false });
  useEffect(() => {
    const before = document.activeElement;
    const shown = dialog.current;
    shown?.showModal();
    return () => {
      shown?.close();
      if (before instanceof HTMLElement) before.focus();
    };
  }, []);
  const go = async (): Promise<void> => {
    setState({ isBusy: true });
    try {
      await asConfirmed(act);
      close();
    } catch (error) {
      setState({ isBusy: false, failure: error });
    }
  };
  return (
    <dialog ref={dialog} className="question" aria-labelledby={titleId} onCancel={close}>
      <form
        method="dialog"
        onSubmit={(event) => {
          event.preventDefault();
          void go();
        }}
      >
        <h2 id={titleId}>{title}</h2>
        {children}
        <FormFailure what={props.failed ?? 'Nothing was changed.'} error={state.failure} />
        <p className="row">
          <button className={`button ${takesAway ? 'danger' : 'primary'}`} disabled={state.isBusy || !isReady}>
            {action}
          </button>
          <button className="button" type="button" onClick={close}>
            {props.closeLabel ?? 'Cancel'}
          </button>
        </p>
      </form>
    </dialog>
  );
}
