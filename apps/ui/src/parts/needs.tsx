import type { ReactElement } from 'react';

interface NeedsProps {
  /** The subject of the sentence. */
  readonly what?: string;
  readonly capability: string;
  readonly needsSudo?: boolean;
  readonly path: string;
}

const AND_SUDO = (
  <>
    and <code>sudo</code> capabilities
  </>
);

/** Stands in for a part of a page that the token may not see. */
export const Needs = ({ what = 'This', capability, needsSudo, path }: NeedsProps): ReactElement => (
  <p className="read">
    {what} needs the <code>{capability}</code> {needsSudo ? AND_SUDO : 'capability'} on <code>{path}</code>.
  </p>
);
