import type { ReactElement } from 'react';
import { useCapabilities } from '../api/capabilities.ts';

/** Why a list shows only the name of an entry. */
export function Unread({ path }: { readonly path: string }): ReactElement {
  const conditions = useCapabilities([path]).requires(path, 'read');
  return <>{conditions.length > 0 ? `Reading needs ${conditions.join(' and ')}` : 'No permission to read'}</>;
}
