import { useEffect, useId, useRef } from 'react';
import type { ReactElement, ReactNode } from 'react';
import { asConfirmed } from '../api/consequences.ts';
import { UNCHANGED } from './action.ts';
import { FormFailure } from './form-failure.tsx';
import { useAction } from './use-action.ts';
import type { ControlAction } from './use-action.ts';

interface QuestionProps<T> extends Pick<ControlAction<T>, 'done' | 'after' | 'onFailure'> {
  readonly title: string;
  /** What follows from it. */
  readonly children: ReactNode;
  /** Names what happens: the same verb as in the message after it. */
  readonly action: string;
  readonly takesAway?: boolean;
  readonly isReady?: boolean;
  /** The dialog stays while it runs, and tells when it fails. */
  readonly act: () => T | Promise<T>;
  readonly close: () => void;
  readonly closeLabel?: string;
  /** Starts the message of a failure. */
  readonly failed?: string;
}

/** Asks before something is done. Focus goes in, Escape closes, focus returns. */
export function Question<T>(props: QuestionProps<T>): ReactElement {
  const { title, children, action, takesAway = false, isReady = true, act, close, onFailure = () => undefined } = props;
  const titleId = useId();
  const dialog = useRef<HTMLDialogElement>(null);
  const { run, isBusy, failure } = useAction();
  useEffect(() => {
    const before = document.activeElement;
    const shown = dialog.current;
    shown?.showModal();
    return () => {
      // The form behind the dialog may just have focused the field that an error is about.
      const next = document.querySelector('[aria-invalid=true]:focus') ?? before;
      shown?.close();
      if (next instanceof HTMLElement) next.focus();
    };
  }, []);
  const after = (result: T): void => {
    close();
    props.after?.(result);
  };
  const go = (): void =>
    run({ act: () => asConfirmed(act), done: props.done, failed: props.failed ?? UNCHANGED, after, onFailure });
  return (
    <dialog ref={dialog} className="question" aria-labelledby={titleId} onCancel={close}>
      <form
        method="dialog"
        onSubmit={(event) => {
          event.preventDefault();
          go();
        }}
      >
        <h2 id={titleId}>{title}</h2>
        {children}
        <FormFailure {...failure} />
        <p className="row">
          <button className={`button ${takesAway ? 'danger' : 'primary'}`} disabled={isBusy || !isReady}>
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
