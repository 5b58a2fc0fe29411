import { useEffect, useRef, useState } from 'react';
import type { ReactElement, ReactNode } from 'react';
import './usage.css';

interface DialogButtonProps {
  readonly label: string;
  readonly title: string;
  /** Rendered only while the dialog is open. */
  readonly children: (close: () => void) => ReactNode;
}

/** A button that opens a wide dialog for reading. */
export function DialogButton({ label, title, children }: DialogButtonProps): ReactElement {
  const dialog = useRef<HTMLDialogElement>(null);
  const [isOpen, setOpen] = useState(false);
  useEffect(() => {
    if (isOpen) dialog.current?.showModal();
  }, [isOpen]);
  const close = (): void => dialog.current?.close();
  return (
    <>
      <button type="button" className="button" onClick={() => setOpen(true)}>
        {label}
      </button>
      {isOpen && (
        <dialog
          ref={dialog}
          className="question usage-dialog"
          aria-label={title}
          onClose={({ currentTarget }) => setOpen(currentTarget.open)}
        >
          <header className="row">
            <h2>{title}</h2>
            <button type="button" className="button" onClick={close}>
              Close
            </button>
          </header>
          {children(close)}
        </dialog>
      )}
    </>
  );
}
