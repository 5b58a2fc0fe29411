import { useEffect, useEffectEvent, useState, useSyncExternalStore } from 'react';
import { ApiError, readFailure } from '../../api/api-error.ts';
import { keepsVersions } from '../../api/mounts.ts';
import { outdated } from '../../api/writes.ts';
import { say } from '../../parts/said.tsx';
import { isTyped } from '../../parts/typing.ts';
import { absent } from '../../secrets/secret-draft.ts';
import type { Snapshot } from '../../secrets/secret-draft.ts';
import type { Place } from '../../secrets/store.ts';
import { headOf, readSnapshot } from './secret-store.ts';
import type { Known } from './use-secret.ts';

interface Editing {
  /** The latest state, without values. Undefined while the user knows nothing of it. */
  readonly head: Snapshot | undefined;
  /** Reads the secret to learn its keys, with an approval or MFA if it needs them. @throws ApiError */
  readonly learn: () => Promise<Snapshot>;
  /** That read found no secret, and nothing else has told. */
  readonly isNowhere: boolean;
  readonly mayEdit: boolean;
  /** The state that the open editor began with. */
  readonly base: Snapshot | undefined;
  readonly edit: () => void;
  readonly close: () => void;
}

function knownHead({ metadata, outline, deletedVersion }: Known, learnt: Snapshot | undefined): Snapshot | undefined {
  const fromMetadata = metadata && headOf(metadata);
  // The query of the outline keeps its last data after a deletion.
  if (fromMetadata?.exists === false) return fromMetadata;
  if (!metadata && deletedVersion !== undefined) return absent(deletedVersion);
  return outline ? { ...outline, exists: true } : (learnt ?? fromMetadata);
}

/** What a secret's page knows of its latest state, and whether its editor is open. The key `e` opens it. */
export function useEditing(place: Place, secret: Known): Editing {
  const isVersioned = keepsVersions(place.mount);
  const [base, setBase] = useState<Snapshot>();
  const [read, setRead] = useState<{ readonly head: Snapshot; readonly lastWrite: object }>();
  const lastWrite = useSyncExternalStore(outdated.subscribe, outdated.get);
  const learnt = read?.lastWrite === lastWrite ? read.head : undefined;
  const head = knownHead(secret, learnt);
  const isNowhere = !secret.metadata && learnt?.exists === false && learnt.version === 0;
  const learn = async (): Promise<Snapshot> => {
    const found = await readSnapshot(place);
    setRead({ head: { ...found, values: undefined }, lastWrite: outdated.get() });
    return found;
  };
  // A write names the latest version, and it takes a right to learn that.
  const mayChange = head?.exists === false ? secret.mayReplace : secret.mayWrite && (!!head || secret.mayRead);
  const mayEdit = mayChange && !secret.isPending && !secret.isMissing && !isNowhere;
  const begin = async (): Promise<void> => {
    if (head?.exists === false) return setBase(absent(head.version));
    // Without versions, only the values tell later whether somebody else has changed a key.
    if (head && isVersioned && (head.names || !secret.mayRead)) return setBase(head);
    const found = await learn();
    if (!found.exists) throw new ApiError(404, 'This secret no longer exists');
    setBase(found);
  };
  const edit = (): void => void begin().catch((error: unknown) => say(readFailure(error)));
  const onKey = useEffectEvent((event: KeyboardEvent) => {
    if (event.key !== 'e' || event.ctrlKey || event.metaKey || event.altKey || isTyped(event)) return;
    if (!mayEdit || base) return;
    event.preventDefault();
    edit();
  });
  useEffect(() => {
    const listener = (event: KeyboardEvent): void => onKey(event);
    addEventListener('keydown', listener);
    return () => removeEventListener('keydown', listener);
  }, []);
  return { head, learn, isNowhere, mayEdit, base, edit, close: () => setBase(undefined) };
}
