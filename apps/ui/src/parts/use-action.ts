import { useEffect, useRef, useState } from 'react';
import { useQueryClient } from '@tanstack/react-query';
import { Cancelled } from '../api/api-error.ts';
import { guardingSubmit } from '../editor/drafts.ts';
import { runAction } from './action.ts';
import type { Action, ActionFailure } from './action.ts';
import { notDone } from './not-done.ts';
import { say } from './said.tsx';

/** An action, and what its control does with the outcome. */
export interface ControlAction<T = unknown> extends Action<T> {
  /** Runs after a success, once the page shows the change. */
  readonly after?: ((result: T) => unknown) | undefined;
  readonly onFailure?: (failure: ActionFailure) => void;
}

export interface ActionState {
  /** Starts an action. While one is running, it does nothing. */
  readonly run: <T>(action: ControlAction<T>) => void;
  readonly isBusy: boolean;
  /** For `FormFailure`. Its `error` is undefined unless the last action has failed. */
  readonly failure: ActionFailure;
  /** Forgets the failure. */
  readonly reset: () => void;
}

const NO_FAILURE: ActionFailure = { what: '', error: undefined };

/** The state of a control that acts. Prefer `ActionButton`, `Question` and `ActForm`, which are built on it. */
export function useAction(): ActionState {
  const queries = useQueryClient();
  // State would change only with the next render, which a second event can precede.
  const isRunning = useRef(false);
  const [isBusy, setBusy] = useState(false);
  const [failure, setFailure] = useState(NO_FAILURE);
  const isMounted = useRef(false);
  useEffect(() => {
    isMounted.current = true;
    return () => {
      isMounted.current = false;
    };
  }, []);
  const start = async <T>(action: ControlAction<T>): Promise<void> => {
    isRunning.current = true;
    setBusy(true);
    setFailure(NO_FAILURE);
    const outcome = await runAction(queries, { ...action, act: () => guardingSubmit(action.act) });
    isRunning.current = false;
    setBusy(false);
    if (outcome.isDone) {
      if (outcome.message !== undefined) say(outcome.message);
      action.after?.(outcome.result);
    } else {
      setFailure({ what: outcome.what, error: outcome.error });
      action.onFailure?.(outcome);
      // The user has closed the dialog or left the page, and would take silence for success.
      if (!isMounted.current && !(outcome.error instanceof Cancelled)) say(notDone(outcome.what, outcome.error));
    }
  };
  return {
    run: (action) => void (isRunning.current || start(action)),
    isBusy,
    failure,
    reset: () => setFailure(NO_FAILURE),
  };
}
