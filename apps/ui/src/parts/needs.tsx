import type { ReactElement } from 'react';

interface NeedsProps {
  /** The subject of the sentence. */
  readonly what?: string;
  readonly capability: string;
  readonly path: string;
}

/** Stands in for a part of a page that the token may not see. */
export const Needs = ({ what = 'This', capability, path }: NeedsProps): ReactElement => (
  <p className="read">
    {what} needs the <code>{capability}</code> capability on <code>{path}</code>.
  </p>
);
