import type { ReactElement } from 'react';
import { useQueryClient } from '@tanstack/react-query';
import { Question } from '../../parts/question.tsx';
import { say } from '../../parts/said.tsx';
import { deleteNewest, destroyVersion, forgetSecret, readValues, writeSecret } from '../../secrets/store.ts';
import type { Place } from '../../secrets/store.ts';

/** What somebody wants to do with a version. */
export interface Asked {
  readonly does: 'Restore' | 'Delete' | 'Destroy';
  readonly version: number;
}

interface VersionQuestionProps {
  readonly place: Place;
  readonly newest: number;
  readonly asked: Asked;
  readonly close: () => void;
}

/** Says what becomes of a version before it is done. */
export function VersionQuestion({ place, newest, asked, close }: VersionQuestionProps): ReactElement {
  const queries = useQueryClient();
  const { does, version } = asked;
  const name = `version ${String(version)}`;
  const acts = {
    Restore: async () => {
      const written = await writeSecret(place, JSON.stringify(await readValues(place, version)), newest);
      return `Restored ${name} as version ${String(written)}.`;
    },
    Delete: async () => {
      await deleteNewest(place);
      return `Deleted ${name}.`;
    },
    Destroy: async () => {
      await destroyVersion(place, version);
      return `Destroyed ${name}.`;
    },
  };
  const follows = {
    Restore: `Its values are written as version ${String(newest + 1)}, if ${String(newest)} is still the latest. Nothing is lost.`,
    Delete: 'Reads of the secret then return nothing. You can undelete the version as long as it is kept.',
    Destroy: `Its values are removed permanently. This cannot be undone.${version === newest ? ' Reads of the secret then return nothing.' : ''}`,
  };
  const act = async (): Promise<void> => {
    say(await acts[does]());
    await forgetSecret(queries, place);
  };
  return (
    <Question title={`${does} ${name}?`} action={does} takesAway={does !== 'Restore'} act={act} close={close}>
      <p>{follows[does]}</p>
    </Question>
  );
}
