import { useEffect, useEffectEvent, useRef, useState } from 'react';
import type { ReactElement } from 'react';
import { readFailure } from '../api/api-error.ts';
import { outdated } from '../api/writes.ts';
import { copy } from './copy.ts';
import { say } from './said.tsx';
import { useBriefly } from './use-briefly.ts';

interface WellProps {
  /** What lies in it. */
  readonly label: string;
  /** Asks the server for the value. It must not be a write. */
  readonly read: () => Promise<string>;
  /** Of a value that changes with the time: where this is another one, an open well asks again. */
  readonly edition?: number;
}

/**
 * Holds a secret while somebody looks at it: its value is asked for when somebody wants it, and gone after half a
 * minute, with the page, when the page is hidden, and after a write.
 */
export function Well({ label, read, edition }: WellProps): ReactElement {
  const [value, hold] = useBriefly<string>();
  const [isAsking, setAsking] = useState(false);
  const asked = useRef(0);
  const isOpen = value !== undefined;
  // An answer that comes after the well was closed opens it no more.
  useEffect(
    () => () => {
      asked.current++;
      setAsking(false);
    },
    [isOpen],
  );

  const ask = async (take: (text: string) => unknown): Promise<void> => {
    const turn = ++asked.current;
    const before = outdated.get();
    setAsking(true);
    try {
      const text = await read();
      // A read that overlapped a write may have returned the former value.
      if (turn === asked.current && outdated.get() === before) await take(text);
    } catch (error) {
      say(readFailure(error));
    } finally {
      if (turn === asked.current) setAsking(false);
    }
  };
  const again = useEffectEvent(() => void (isOpen && ask(hold)));
  useEffect(() => again(), [edition]);
  return (
    <span className={isOpen ? 'well open' : 'well'} aria-busy={isAsking}>
      <output aria-label={isOpen ? `Value of ${label}` : undefined} tabIndex={isOpen ? 0 : undefined}>
        {value}
      </output>
      <button
        type="button"
        aria-label={`${isOpen ? 'Hide' : 'Reveal'} ${label}`}
        onClick={() => void (isOpen ? hold(undefined) : ask(hold))}
      >
        {isOpen ? 'Hide' : 'Reveal'}
      </button>
      <button
        type="button"
        aria-label={`Copy ${label}`}
        onClick={() => void ask((text) => copy(text, isOpen ? label : `${label} without showing it`))}
      >
        Copy
      </button>
    </span>
  );
}
