import { useState } from 'react';
import type { ReactElement, ReactNode } from 'react';
import { Well } from '../../parts/well.tsx';

/** A secret that the server returns only once. */
export interface OneTimeSecret {
  /** Such as `unlock key`. */
  readonly label: string;
  /** The name of the object that it belongs to. */
  readonly of: string;
  readonly value: string;
}

/** @returns the secrets that the user has not dismissed yet, and what adds one */
export function useShownOnce(): readonly [ReactNode, (secret: OneTimeSecret) => void] {
  const [secrets, setSecrets] = useState<readonly OneTimeSecret[]>([]);
  const shown = secrets.map((secret) => (
    <ShownOnce
      key={secret.of}
      secret={secret}
      dismiss={() => setSecrets(secrets.filter((other) => other !== secret))}
    />
  ));
  return [shown, (secret) => setSecrets((before) => [...before.filter(({ of }) => of !== secret.of), secret])];
}

function ShownOnce({
  secret,
  dismiss,
}: {
  readonly secret: OneTimeSecret;
  readonly dismiss: () => void;
}): ReactElement {
  const { label, of, value } = secret;
  // The list that caused it may be scrolled far down.
  const [focus] = useState(() => (element: HTMLElement | null) => void setTimeout(() => element?.focus()));
  return (
    <section ref={focus} tabIndex={-1} className="trouble form" aria-label={`The ${label} of ${of}`}>
      <p>
        <b>
          Save the {label} of <code>{of}</code> now.
        </b>{' '}
        It cannot be shown again after you leave this page.
      </p>
      <Well label={label} read={() => Promise.resolve(value)} />
      <p>
        <button type="button" className="button small" onClick={dismiss}>
          I have saved it
        </button>
      </p>
    </section>
  );
}
