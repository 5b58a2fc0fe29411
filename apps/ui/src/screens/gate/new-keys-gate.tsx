import { useEffect, useState } from 'react';
import type { ReactElement } from 'react';
import { saveFile } from '../../parts/save-file.ts';
import { Well } from '../../parts/well.tsx';
import type { NewKeys } from '../../session/founding.ts';
import { Gate } from './gate.tsx';
import { KeptCheck } from './kept-check.tsx';
import type { GivenKey } from './kept-check.tsx';

interface NewKeysGateProps {
  readonly keys: NewKeys;
  readonly isRecovery: boolean;
  readonly goOn: () => void;
}

/** Gives out the keys of a new cluster. They are in the memory of this page alone, until it goes on. */
export function NewKeysGate({ keys, isRecovery, goOn }: NewKeysGateProps): ReactElement {
  const [isAsked, setAsked] = useState(false);
  useEffect(() => {
    // The browser asks before somebody leaves the page now, and loses the cluster.
    const leave = (event: BeforeUnloadEvent): void => event.preventDefault();
    addEventListener('beforeunload', leave);
    return () => removeEventListener('beforeunload', leave);
  }, []);
  const kind = isRecovery ? 'Recovery key' : 'Share';
  const shares = keys.shares.map((text, at) => ({ name: `${kind} ${String(at + 1)}`, text }));
  const rootToken = { name: 'Root token', text: keys.rootToken };
  if (isAsked) return <KeptCheck shares={shares} rootToken={rootToken} goOn={goOn} goBack={() => setAsked(false)} />;
  return (
    <Gate title="Save these keys">
      <p>
        The cluster is initialized. Its keys are shown only on this page, and only once. The root token grants unlimited
        access.
      </p>
      <ul className="new-keys">
        {[...shares, rootToken].map((given) => (
          <KeyRow key={given.name} given={given} />
        ))}
      </ul>
      <button type="button" className="button primary big" onClick={() => setAsked(true)}>
        I have saved them all
      </button>
    </Gate>
  );
}

const KeyRow = ({ given: { name, text } }: { readonly given: GivenKey }): ReactElement => (
  <li>
    <span>{name}</span>
    <Well label={name.toLowerCase()} read={() => Promise.resolve(text)} />
    <button
      type="button"
      className="button small"
      aria-label={`Save ${name.toLowerCase()}`}
      onClick={() => saveFile(`coffer-${name.toLowerCase().replaceAll(' ', '-')}.txt`, `${text}\n`)}
    >
      Save
    </button>
  </li>
);
