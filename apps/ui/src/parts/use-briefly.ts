import { useEffect, useState } from 'react';
import { outdated } from '../api/writes.ts';

/** How long a secret is shown, in milliseconds. */
export const OPEN_MS = 30_000;

/**
 * Holds what somebody looks at: it is gone after half a minute, with the page, when the page is hidden, and after a
 * write, which may have replaced it.
 *
 * @returns what is held, and what holds something else; undefined takes it away
 */
export function useBriefly<T>(): readonly [T | undefined, (value: T | undefined) => void] {
  const [value, hold] = useState<T>();
  const isOpen = value !== undefined;
  useEffect(() => {
    if (!isOpen) return undefined;
    const shut = (): void => hold(undefined);
    const timer = setTimeout(shut, OPEN_MS);
    const hidden = (): void => void (document.hidden && shut());
    document.addEventListener('visibilitychange', hidden);
    const unsubscribe = outdated.subscribe(shut);
    return () => {
      unsubscribe();
      clearTimeout(timer);
      document.removeEventListener('visibilitychange', hidden);
    };
  }, [isOpen]);
  return [value, hold];
}
