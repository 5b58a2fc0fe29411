import { useCallback, useEffect, useEffectEvent, useLayoutEffect, useRef, useState } from 'react';
import type { ReactElement, RefObject } from 'react';
import { useQueryClient } from '@tanstack/react-query';
import { isPageWithinSignIn, pageUrl, pinNamespace, setSigningIn, signInNamespace } from '../api/namespace.ts';
import { setRequester } from '../api/own-requests.ts';
import { onSignInElsewhere } from '../api/session-half.ts';
import { Gate } from '../screens/gate/gate.tsx';
import { NewCluster } from '../screens/gate/new-cluster.tsx';
import { SessionEndNotice } from '../screens/gate/session-end-notice.tsx';
import { SignIn } from '../screens/gate/sign-in.tsx';
import { Unseal } from '../screens/gate/unseal.tsx';
import { useReplication } from '../screens/replication/replication-api.ts';
import { SecondaryGate } from '../screens/replication/secondary-gate.tsx';
import { storageOf, useSeal } from '../session/cluster.ts';
import type { SealStatus } from '../session/cluster.ts';
import { isPerson, personOf } from '../session/person.ts';
import { readSession, useSession } from '../session/session.ts';
import { useLock } from '../session/use-lock.ts';
import { useRequestPause } from '../session/use-request-pause.ts';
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
  const [person, setPerson] = useState<string>();
  const discardPage = useCallback(() => setPerson(undefined), []);
  const { isLocked, lock, unlock } = useLock(discardPage);
  // The page of a new cluster stays until its keys are kept, though the cluster has begun by then.
  const [isNew, setNew] = useState(false);
  if (seal?.initialized === false && !isNew) setNew(true);
  const now = !isLocked && session.data ? personOf(session.data, signInNamespace()) : undefined;
  if (session.data) setRequester(session.data.entity_id);
  if (now !== undefined) pinNamespace();
  if (now !== undefined && now !== person) setPerson(now);
  useRequestPause(person, now === undefined ? undefined : session.dataUpdatedAt);
  const signedIn = async (): Promise<void> => {
    const next = await readSession(AbortSignal.timeout(SESSION_MS_MAX));
    unlock();
    // The same person goes on; another one finds nothing of theirs.
    if (next && isPerson(next, signInNamespace(), person)) {
      queries.setQueryData(['session'], next);
    } else {
      discardPage();
      if (!isPageWithinSignIn()) location.assign(pageUrl(signInNamespace()));
      await queries.resetQueries();
    }
  };
  useSignInElsewhere(person !== undefined, signedIn);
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

/** A page that holds one person's data must learn at once who has signed in in another tab. */
function useSignInElsewhere(hasPage: boolean, signedIn: () => Promise<void>): void {
  // If the session cannot be read now, its query reads it later.
  const follow = useEffectEvent(() => void signedIn().catch(reportError));
  useEffect(() => (hasPage ? onSignInElsewhere(() => follow()) : undefined), [hasPage]);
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
  return isOutside ? (
    <SignIn signedIn={signedIn}>
      <SessionEndNotice />
    </SignIn>
  ) : undefined;
}

const Away = (): ReactElement => (
  <Gate title="This node is not responding">
    <p>
      Nothing was changed. Retrying <code>{location.host}</code> every few seconds.
    </p>
  </Gate>
);
