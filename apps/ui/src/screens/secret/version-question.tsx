import { useState } from 'react';
import type { ReactElement } from 'react';
import { useQuery } from '@tanstack/react-query';
import { askData } from '../../api/ask.ts';
import { useCapabilities } from '../../api/capabilities.ts';
import { Dependents } from '../../parts/dependents.tsx';
import { Question } from '../../parts/question.tsx';
import { droppedVersionsText } from '../../secrets/dropped-versions.ts';
import { dataPath, deleteNewest, destroyPath, destroyVersion, readValues, writeSecret } from '../../secrets/store.ts';
import type { Metadata, Place } from '../../secrets/store.ts';
import { headOf } from './secret-store.ts';

/** What somebody wants to do with a version. */
export interface Asked {
  readonly does: 'Restore' | 'Delete' | 'Destroy';
  readonly version: number;
}

interface VersionQuestionProps {
  readonly place: Place;
  readonly metadata: Metadata;
  readonly asked: Asked;
  readonly close: () => void;
}

/** How many versions the mount keeps; undefined while that is unknown. */
function useMountLimit({ mount }: Place, isNeeded: boolean): number | undefined {
  const path = `${mount.path}config`;
  const { mayAtOnce } = useCapabilities(isNeeded ? [path] : []);
  const { data } = useQuery({
    queryKey: ['kv-config', mount.path],
    queryFn: ({ signal }) => askData('GET {kv}/config', { kv: mount.path }, { signal }),
    enabled: isNeeded && mayAtOnce(path, 'read'),
    gcTime: 0,
  });
  return data?.max_versions;
}

/** Says what becomes of a version before it is done. */
export function VersionQuestion({ place, metadata, asked, close }: VersionQuestionProps): ReactElement {
  const [seen] = useState(metadata);
  const head = headOf(seen);
  const newest = head.version;
  const { does, version } = asked;
  const loss = droppedVersionsText(metadata, useMountLimit(place, does === 'Restore'));
  const name = `version ${String(version)}`;
  const acts = {
    Restore: async () => {
      const json = JSON.stringify(await readValues(place, version));
      const written = await writeSecret(place, json, head);
      return `Restored ${name} as version ${String(written)}.`;
    },
    Delete: async () => {
      await deleteNewest(place, head);
      return `Deleted ${name}.`;
    },
    Destroy: async () => {
      await destroyVersion(place, version, seen);
      return `Destroyed ${name}.`;
    },
  };
  const follows = {
    Restore: `Its values are written as version ${String(newest + 1)}, if ${String(newest)} is still the latest. ${loss}`,
    Delete: 'Reads of the secret then return nothing. You can undelete the version as long as it is kept.',
    Destroy: `Its values are removed permanently. This cannot be undone.${version === newest ? ' Reads of the secret then return nothing.' : ''}`,
  };
  return (
    <Question
      title={`${does} ${name}?`}
      action={does}
      takesAway={does !== 'Restore'}
      act={acts[does]}
      done={(message) => message}
      close={close}
    >
      <p>{follows[does]}</p>
      {does === 'Delete' && <Dependents path={dataPath(place)} />}
      {does === 'Destroy' && <Dependents path={destroyPath(place)} data={{ versions: [version] }} />}
    </Question>
  );
}
