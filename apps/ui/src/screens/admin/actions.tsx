import { useState } from 'react';
import type { ReactElement, ReactNode } from 'react';
import { readFailure } from '../../api/api-error.ts';
import { Icon } from '../../parts/icon.tsx';
import { say } from '../../parts/said.tsx';
import type { Row } from './pages.tsx';

/** Opens a dialog, which is rendered by the screen: it outlives the row that opened it. */
export type Open = (dialog: (close: () => void) => ReactNode) => void;

/** @returns the dialog of a screen, if one is open, and what opens one */
export function useDialog(): readonly [ReactNode, Open] {
  const [dialog, setDialog] = useState<ReactNode>();
  // A dialog may open its successor before it closes.
  const open: Open = (render) => {
    const opened: ReactNode = render(() => setDialog((now) => (now === opened ? undefined : now)));
    setDialog(opened);
  };
  return [dialog, open];
}

interface RowActionProps {
  readonly verb: string;
  /** The name of the row, for screen readers. */
  readonly of: string;
  readonly isDestructive?: boolean;
  readonly run: () => void;
}

export const RowAction = ({ verb, of, isDestructive = false, run }: RowActionProps): ReactElement => (
  <button type="button" className={isDestructive ? 'link danger' : 'link'} aria-label={`${verb} ${of}`} onClick={run}>
    {verb}
  </button>
);

interface EditActionProps<T> {
  readonly row: Row<T>;
  /** For a row that the list left empty, because reading it needs approval or MFA. */
  readonly read: () => Promise<T>;
  readonly edit: (stored: T) => void;
}

export function EditAction<T>({ row: { key, info }, read, edit }: EditActionProps<T>): ReactElement {
  const run = (): void => (info ? edit(info) : void read().then(edit, (error: unknown) => say(readFailure(error))));
  return <RowAction verb="Edit" of={key} run={run} />;
}

export const NewButton = ({ label, run }: { readonly label: string; readonly run: () => void }): ReactElement => (
  <button type="button" className="button" onClick={run}>
    <Icon name="plus" />
    {label}
  </button>
);
