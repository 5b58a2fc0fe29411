import { useCallback, useEffect, useLayoutEffect, useRef, useState } from 'react';
import type { ReactElement, RefObject } from 'react';
import { useQueryClient } from '@tanstack/react-query';
import { isPageWithinSignIn, pageUrl, pinNamespace, setSigningIn, signInNamespace } from '../api/namespace.ts';
import { setRequester } from '../api/own-requests.ts';
import { sessionHalf } from '../api/session-half.ts';
import { Gate } from '../screens/gate/gate.tsx';
import { NewCluster } from '../screens/gate/new-cluster.tsx';
import { SignIn } from '../screens/gate/sign-in.tsx';
import { Unseal } from '../screens/gate/unseal.tsx';
import { useReplication } from '../screens/replication/replication-api.ts';
import { SecondaryGate } from '../screens/replication/secondary-gate.tsx';
import { storageOf, useSeal } from '../session/cluster.ts';
import type { SealStatus } from '../session/cluster.ts';
import { endSession, isEnding, onEnding } from '../session/ending.ts';
import { isPerson, personOf } from '../session/person.ts';
import { readSession, useRefusals, useSession } from '../session/session.ts';
import { Shell } from './shell.tsx';

/** How long the server may take to say who signed in, in milliseconds. */
const SESSION_MS_MAX = 30_000;

/**
 * The page within its gates. A session that ends, or a node that seals, hides what was begun, and brings it back for the
 * same person: nothing that was typed is lost. Locking takes it away.
 */
export function App(): ReactElement {
  const queries = useQueryClient();
  const { data: seal, isError: isAway } = useSeal();
  const session = useSession(seal?.sealed !== true);
  const { data: replication } = useReplication(storageOf(seal) === 'raft' && !seal?.sealed);
  useRefusals();
  const [isLocked, setLocked] = useState(isEnding);
  const [person, setPerson] = useState<string>();
  // The page of a new cluster stays until its keys are kept, though the cluster has begun by then.
  const [isNew, setNew] = useState(false);
  if (seal?.initialized === false && !isNew) setNew(true);
  const now = !isLocked && session.data ? personOf(session.data, signInNamespace()) : undefined;
  if (session.data) setRequester(session.data.entity_id);
  if (now !== undefined) pinNamespace();
  if (now !== undefined && now !== person) setPerson(now);
  const lock = useCallback(() => {
    setLocked(true);
    setPerson(undefined);
  }, []);
  useEffect(() => {
    if (isLocked) void endSession(queries);
  }, [isLocked, queries]);
  useEffect(() => {
    // The user returns to a locked tab after signing in again in another one.
    const resume = (): void => {
      if (!isLocked || isEnding() || sessionHalf() === '') return;
      void queries.resetQueries();
      setLocked(false);
    };
    addEventListener('focus', resume);
    return () => removeEventListener('focus', resume);
  }, [isLocked, queries]);
  useEffect(
    () =>
      onEnding((isOver) => {
        // This tab shows nothing more of it either, and keeps nothing that was typed.
        if (isOver) void queries.resetQueries();
        else queries.setQueryData(['session'], null);
        setPerson(undefined);
      }),
    [queries],
  );
  const signedIn = async (): Promise<void> => {
    const next = await readSession(AbortSignal.timeout(SESSION_MS_MAX));
    setLocked(false);
    // The same person goes on; another one finds nothing of theirs.
    if (next && isPerson(next, signInNamespace(), person)) {
      setSigningIn(false);
      queries.setQueryData(['session'], next);
      await queries.invalidateQueries();
    } else {
      setPerson(undefined);
      if (!isPageWithinSignIn()) location.assign(pageUrl(signInNamespace()));
      await queries.resetQueries();
    }
  };
  const isOutside = isLocked || session.data === null;
  // Not in an effect: the sign-in page reads the namespace in this same render.
  setSigningIn(isOutside);
  const gate =
    seal && isNew ? (
      <NewCluster seal={seal} goOn={() => setNew(false)} />
    ) : replication?.mode === 'secondary' && replication.serving !== true && seal?.sealed === false ? (
      <SecondaryGate status={replication} />
    ) : (
      gateOf(seal, isAway, session.isPending, isOutside, signedIn)
    );
  const inside = useRef<HTMLDivElement>(null);
  useDialogsClosed(inside, gate !== undefined);
  return (
    <>
      {person !== undefined && (
        <div ref={inside} hidden={gate !== undefined}>
          <Shell key={person} session={session.data ?? undefined} lock={lock} isAway={isAway} />
        </div>
      )}
      {gate}
    </>
  );
}

/** Closes the dialogs of a page while it is hidden, since nothing else can be used beside them, and opens them again. */
function useDialogsClosed(page: RefObject<HTMLElement | null>, isHidden: boolean): void {
  useLayoutEffect(() => {
    if (!isHidden) return undefined;
    const dialogs = [...(page.current?.querySelectorAll('dialog') ?? [])].filter((dialog) => dialog.open);
    for (const dialog of dialogs) dialog.close();
    return () => {
      for (const dialog of dialogs) if (dialog.isConnected) dialog.showModal();
    };
  }, [page, isHidden]);
}

function gateOf(
  seal: SealStatus | undefined,
  isAway: boolean,
  isPending: boolean,
  isOutside: boolean,
  signedIn: () => Promise<void>,
): ReactElement | undefined {
  if (!seal) return isAway ? <Away /> : <></>;
  if (seal.sealed) return <Unseal status={seal} />;
  if (isPending && !isOutside) return <></>;
  return isOutside ? <SignIn signedIn={signedIn} /> : undefined;
}

const Away = (): ReactElement => (
  <Gate title="This node is not responding">
    <p>
      Nothing was changed. Retrying <code>{location.host}</code> every few seconds.
    </p>
  </Gate>
);
