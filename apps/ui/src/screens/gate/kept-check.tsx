import { useState } from 'react';
import type { ReactElement } from 'react';
import { Gate } from './gate.tsx';

/** A key or token that is given out. */
export interface GivenKey {
  /** `Share 1`, `Root token`. */
  readonly name: string;
  readonly text: string;
}

interface KeptCheckProps {
  readonly shares: readonly GivenKey[];
  readonly rootToken: GivenKey;
  readonly goOn: () => void;
  readonly goBack: () => void;
}

/** Any one of them: nobody knows before which. */
const anyOf = <T,>(all: readonly T[]): T | undefined =>
  all[(crypto.getRandomValues(new Uint32Array(1))[0] ?? 0) % all.length];

/** Asks for a share and the root token from where they are kept, while the page still has them. */
export function KeptCheck({ shares, rootToken, goOn, goBack }: KeptCheckProps): ReactElement {
  const [share] = useState(() => anyOf(shares));
  const asked = [...(share ? [share] : []), rootToken];
  const [given, setGiven] = useState<readonly string[]>([]);
  const [wrong, setWrong] = useState('');
  const check = (): void => {
    const missed = asked.find(({ text }, at) => given[at]?.trim() !== text);
    if (!missed) goOn();
    else {
      setGiven([]);
      setWrong(missed.name);
    }
  };
  return (
    <Gate title="Confirm that you saved the keys">
      <p>Enter them from where you stored them. This page discards all keys when you continue.</p>
      <form
        onSubmit={(event) => {
          event.preventDefault();
          check();
        }}
      >
        {asked.map(({ name }, at) => (
          <label className="field" key={name}>
            {name}
            <input
              type="password"
              autoComplete="off"
              spellCheck={false}
              required
              value={given[at] ?? ''}
              onChange={(event) =>
                setGiven(asked.map((_, each) => (each === at ? event.target.value : (given[each] ?? ''))))
              }
            />
          </label>
        ))}
        {wrong !== '' && (
          <p className="refused" role="alert">
            {wrong} does not match the one that was generated. Check the keys again.
          </p>
        )}
        <button className="button primary big">Continue</button>
        <button type="button" className="link" onClick={goBack}>
          Show the keys again
        </button>
      </form>
    </Gate>
  );
}
