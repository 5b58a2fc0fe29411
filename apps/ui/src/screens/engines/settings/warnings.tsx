import type { ReactElement } from 'react';
import './settings.css';

/** The warnings of a response. */
export const Warnings = ({ warnings }: { readonly warnings: readonly string[] }): ReactElement => (
  <div role="status">
    {[...new Set(warnings)].map((warning) => (
      <p key={warning} className="warn settings-note">
        Warning: {warning}
      </p>
    ))}
  </div>
);
