import type { ReactElement } from 'react';
import { copy } from './copy.ts';

/** A short value that is no secret, with a button that copies it. */
export const Copyable = ({ label, text }: { readonly label: string; readonly text: string }): ReactElement => (
  <span className="copyable">
    <code>{text}</code>
    {text !== '' && (
      <button type="button" className="link" aria-label={`Copy ${label}`} onClick={() => void copy(text, label)}>
        Copy
      </button>
    )}
  </span>
);
