import { useEffect, useSyncExternalStore } from 'react';
import type { ReactElement } from 'react';
import { dismissWarnings, siteWarnings } from '../api/site-warnings.ts';
import './site-warning.css';

/** Shows the warnings of writes until they are dismissed. */
export function SiteWarning(): ReactElement | undefined {
  const warnings = useSyncExternalStore(siteWarnings.subscribe, siteWarnings.get);
  // The next person who signs in must not read them.
  useEffect(() => () => siteWarnings.set([]), []);
  if (warnings.length === 0) return undefined;
  return (
    <div className="trouble site-warning" role="alert">
      <div>
        {warnings.map((text) => (
          <p key={text}>Warning: {text.replace(/\.?$/, '.')}</p>
        ))}
      </div>
      <button type="button" className="link" onClick={() => dismissWarnings(warnings)}>
        Dismiss
      </button>
    </div>
  );
}
