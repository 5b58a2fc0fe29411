import type { ReactNode } from 'react';
import { keepsVersions } from '../../api/mounts.ts';
import type { PageTab } from '../../parts/use-page-tabs.tsx';
import { dataPath } from '../../secrets/store.ts';
import type { Place } from '../../secrets/store.ts';
import { useShownOnce } from '../admin/shown-once.tsx';
import { useRotationAccess } from './rotation-api.ts';
import { RotationPanel } from './rotation-panel.tsx';

/**
 * The "Rotation" tab of a secret's page.
 *
 * @param keys those of the secret, if the token sees them
 * @returns no tab if the token may do nothing there. The page shows the signing secret, so that it outlives the tab.
 */
export function useRotationTab(
  place: Place,
  keys: readonly string[] | undefined,
): readonly [tab: PageTab | false, signingSecret: ReactNode] {
  const secret = { path: place.mount.path + place.path, dataPath: dataPath(place), keys };
  const { access } = useRotationAccess(keepsVersions(place.mount) ? secret : undefined);
  const [signingSecret, show] = useShownOnce();
  const isOffered = Object.values(access).includes(true);
  const tab = isOffered && { name: 'Rotation', content: <RotationPanel secret={secret} show={show} /> };
  return [tab, signingSecret];
}
