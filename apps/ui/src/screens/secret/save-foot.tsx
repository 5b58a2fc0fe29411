import type { ReactElement, ReactNode } from 'react';

interface SaveFootProps {
  /** What would be written, or why it was not. */
  readonly children: ReactNode;
  readonly action: string;
  readonly isReady: boolean;
  readonly save: () => Promise<void>;
  /** What becomes of the draft without it. */
  readonly leaving: 'Cancel' | 'Discard my changes';
  readonly close: () => void;
}

/** Stays in sight below a secret that is edited. */
export const SaveFoot = ({ children, action, isReady, save, leaving, close }: SaveFootProps): ReactElement => (
  <div className="save">
    <p role="status">{children}</p>
    <button type="button" className="button primary" disabled={!isReady} onClick={() => void save()}>
      {action}
    </button>
    <button type="button" className="button" onClick={close}>
      {leaving}
    </button>
  </div>
);
