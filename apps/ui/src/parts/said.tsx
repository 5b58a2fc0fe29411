import { useSyncExternalStore } from 'react';
import type { ReactElement } from 'react';

/** How long a message stays, in milliseconds. */
const STAYS_MS = 6000;

let text = '';
let quiet: ReturnType<typeof setTimeout> | undefined;
const listeners = new Set<() => void>();

/** Tells what was done, never a value. */
export function say(message: string, staysMs = STAYS_MS): void {
  text = message;
  clearTimeout(quiet);
  if (message !== '') quiet = setTimeout(() => say(''), staysMs);
  for (const listener of listeners) listener();
}

const subscribe = (listener: () => void): (() => void) => {
  listeners.add(listener);
  return () => listeners.delete(listener);
};

export function Said(): ReactElement {
  const now = useSyncExternalStore(subscribe, () => text);
  return (
    <p className="said" role="status" aria-live="polite">
      {now}
    </p>
  );
}
