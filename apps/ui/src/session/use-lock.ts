import { useCallback, useEffect, useState } from 'react';
import { useQueryClient } from '@tanstack/react-query';
import { sessionHalf } from '../api/session-half.ts';
import { endSession, isEnding, onEnding } from './ending.ts';

interface Lock {
  readonly isLocked: boolean;
  /** Ends the session in all tabs. */
  readonly lock: () => void;
  /** Call it after a sign-in. */
  readonly unlock: () => void;
}

/** @param discardPage called when this tab or another one locks; it must be the same function in each render */
export function useLock(discardPage: () => void): Lock {
  const queries = useQueryClient();
  const [isLocked, setLocked] = useState(isEnding);
  const lock = useCallback(() => {
    setLocked(true);
    discardPage();
  }, [discardPage]);
  useEffect(() => {
    if (isLocked) void endSession(queries);
  }, [isLocked, queries]);
  useEffect(() => {
    // The user returns to a locked tab after signing in again in another one.
    const resume = (): void => {
      if (!isLocked || isEnding() || sessionHalf() === '') return;
      void queries.resetQueries();
      setLocked(false);
    };
    addEventListener('focus', resume);
    return () => removeEventListener('focus', resume);
  }, [isLocked, queries]);
  useEffect(
    () =>
      onEnding((isOver) => {
        // This tab shows nothing more of it either, and keeps nothing that was typed.
        if (isOver) void queries.resetQueries();
        else queries.setQueryData(['session'], null);
        discardPage();
      }),
    [queries, discardPage],
  );
  return { isLocked, lock, unlock: () => setLocked(false) };
}
