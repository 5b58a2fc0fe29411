import { useState } from 'react';
import type { ReactElement } from 'react';
import { sentenceOf } from '../api/api-error.ts';
import { POLICY_REFERENCE } from '../engines/references.ts';
import type { Reference } from '../engines/references.ts';
import { useNames } from '../engines/use-names.ts';
import { useSession } from '../session/session.ts';

interface NamePickerProps {
  readonly reference: Reference;
  /** The text of the input above. */
  readonly text: string;
  readonly type: (text: string) => void;
  /** Joins the names of a field that takes several. */
  readonly separator?: string | undefined;
}

const OFFERED_MAX = 6;

/**
 * Stands below an input that names other objects: offers those that match the typed text, and flags unknown names.
 * The server accepts a policy or a connection that does not exist, so the user has to confirm such a name.
 */
export function NamePicker({ reference, text, type, separator }: NamePickerProps): ReactElement {
  const { names: listed, mayList, isPending, error } = useNames(reference.folder);
  const { data: session } = useSession(false);
  const isPolicy = reference === POLICY_REFERENCE;
  const names = isPolicy && !mayList && !isPending ? (session?.policies ?? []) : listed;
  const typed = (separator === undefined ? [text] : text.split(/[,\n]/)).map((name) => name.trim());
  const [initial] = useState(typed);
  const exists = (name: string): boolean => names.includes(isPolicy ? name.toLowerCase() : name);
  const last = typed.at(-1) ?? '';
  // A choice completes the name that is being typed, and never replaces a stored one in a list.
  const partial = exists(last) || initial.includes(last) ? '' : last;
  const kept = separator === undefined ? [] : (partial === '' ? typed : typed.slice(0, -1)).filter(Boolean);
  const matches = names.filter(
    (name) =>
      name.toLowerCase().includes(partial.toLowerCase()) && !typed.includes(name) && !(isPolicy && name === 'root'),
  );
  const isComplete = mayList && !isPending && !error && !reference.isPartial;
  const missing = isComplete ? typed.filter((name) => name !== '' && !exists(name)) : [];
  const choose = (name: string, button: HTMLElement): void => {
    type([...kept, name].join(separator));
    button.closest('.field')?.querySelector<HTMLElement>('input, textarea')?.focus();
  };
  return (
    <div className="name-picker">
      <NameButtons names={matches.slice(0, OFFERED_MAX)} choose={choose} />
      {matches.length > OFFERED_MAX && <span>and {matches.length - OFFERED_MAX} more: type to search</span>}
      {error && <span className="warn">The names could not be checked. {sentenceOf(error)}</span>}
      {missing.length > 0 && (
        <span className="warn" role="status">
          No such {reference.noun} yet: {missing.join(', ')}.
        </span>
      )}
      {(isPolicy || reference.isNeeded) && missing.some((name) => !initial.includes(name)) && (
        <label key={missing.join()} className="check">
          <input type="checkbox" required />
          Use it anyway
        </label>
      )}
    </div>
  );
}

interface NameButtonsProps {
  readonly names: readonly string[];
  /** A chosen name is no longer offered, so this has to move the focus away from its button. */
  readonly choose: (name: string, button: HTMLElement) => void;
}

/** A button for each name, within an element of the class `name-picker`. */
export const NameButtons = ({ names, choose }: NameButtonsProps): ReactElement => (
  <>
    {names.map((name) => (
      <button
        key={name}
        type="button"
        className="button small"
        aria-label={`Choose ${name}`}
        onClick={({ currentTarget }) => choose(name, currentTarget)}
      >
        {name}
      </button>
    ))}
  </>
);
