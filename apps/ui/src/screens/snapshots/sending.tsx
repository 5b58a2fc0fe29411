import type { ReactElement } from 'react';
import { sizeOf } from '../../words/size.ts';

interface SendingProps {
  /** Bytes that have gone. */
  readonly sent: number;
  readonly size: number;
  readonly stop: () => void;
  readonly isDryRun?: boolean;
}

/** How far a restore is. Once the cluster has the whole file, nobody can stop it. */
export const Sending = ({ sent, size, stop, isDryRun }: SendingProps): ReactElement => (
  <p className="row">
    <progress aria-label="Sent" max={size} value={sent < size ? sent : undefined} />
    <span role="status" className="n">
      {sent < size
        ? `${sizeOf(sent)} of ${sizeOf(size)} uploaded.`
        : `The cluster is verifying the snapshot and ${isDryRun ? 'comparing it' : 'installing it on every node'}.`}
    </span>
    {sent < size && (
      <button type="button" className="link" onClick={stop}>
        Stop
      </button>
    )}
  </p>
);
