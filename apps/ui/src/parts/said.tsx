import { useSyncExternalStore } from 'react';
import type { ReactElement } from 'react';
import { Observable } from '../api/observable.ts';

/** How long a message stays, in milliseconds. */
const STAYS_MS = 6000;

const said = new Observable('');
let quiet: ReturnType<typeof setTimeout> | undefined;

/** Tells what was done, never a value. */
export function say(message: string, staysMs = STAYS_MS): void {
  said.set(message);
  clearTimeout(quiet);
  if (message !== '') quiet = setTimeout(() => say(''), staysMs);
}

export function Said(): ReactElement {
  const now = useSyncExternalStore(said.subscribe, said.get);
  return (
    <p className="said" role="status" aria-live="polite">
      {now}
    </p>
  );
}
