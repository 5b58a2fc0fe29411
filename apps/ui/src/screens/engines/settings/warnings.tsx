import { useLayoutEffect } from 'react';
import type { ReactElement } from 'react';
import { dismissWarnings } from '../../../api/site-warnings.ts';
import './settings.css';

/** The warnings of a response, beside its result. The shell then does not show them as well. */
export function Warnings({ warnings }: { readonly warnings: readonly string[] }): ReactElement {
  useLayoutEffect(() => dismissWarnings(warnings), [warnings]);
  return (
    <div role="status">
      {[...new Set(warnings)].map((warning) => (
        <p key={warning} className="warn settings-note">
          Warning: {warning}
        </p>
      ))}
    </div>
  );
}
