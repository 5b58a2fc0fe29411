import { useState } from 'react';
import type { ReactElement, ReactNode } from 'react';
import { notDone } from './not-done.ts';
import { Question } from './question.tsx';
import { say } from './said.tsx';
import { useAction } from './use-action.ts';
import type { ControlAction } from './use-action.ts';

interface ActionButtonProps<T> extends Omit<ControlAction<T>, 'onFailure'> {
  /** The button's text. */
  readonly verb: string;
  /** What it acts on, such as `the lease of app`. Screen readers and the question say it after the verb. */
  readonly of: string;
  /** The accessible name, if the verb and the object make no phrase. */
  readonly label?: string;
  readonly className?: string;
  readonly isReady?: boolean;
  /** The consequences. With them, the button first asks "VERB OBJECT?". */
  readonly confirm?: ReactNode;
  /** The verb of the question, if the button's text is longer. */
  readonly confirmVerb?: string;
  readonly takesAway?: boolean;
}

/** A button that acts once, refreshes the page, and reports what the server has confirmed or why it has not. */
export function ActionButton<T>(props: ActionButtonProps<T>): ReactElement {
  const { verb, of, label = `${verb} ${of}`, confirm, confirmVerb = verb, takesAway = false, isReady = true } = props;
  const { className = takesAway ? 'link danger' : 'link', act, done, failed, after } = props;
  const { run, isBusy } = useAction();
  const [isAsking, setAsking] = useState(false);
  const click = (): void => {
    if (confirm === undefined)
      run({ act, done, failed, after, onFailure: ({ what, error }) => say(notDone(what, error)) });
    else setAsking(true);
  };
  return (
    <>
      {/* A disabled button would lose the focus. */}
      <button
        type="button"
        className={className}
        aria-label={label}
        aria-disabled={isBusy || undefined}
        disabled={!isReady}
        onClick={click}
      >
        {verb}
      </button>
      {isAsking && (
        <Question
          title={`${confirmVerb} ${of}?`}
          action={confirmVerb}
          takesAway={takesAway}
          act={act}
          done={done}
          failed={failed}
          after={after}
          close={() => setAsking(false)}
        >
          {typeof confirm === 'string' ? <p>{confirm}</p> : confirm}
        </Question>
      )}
    </>
  );
}
