import { Suspense, useCallback, useEffect, useRef, useState } from 'react';
import type { ReactElement } from 'react';
import { flushSync } from 'react-dom';
import { Outlet, useLocation, useRouter } from '@tanstack/react-router';
import { isPageWithinSignIn, namespace, namespaceRewrite, pageUrl, signInNamespace } from '../api/namespace.ts';
import { DraftGuard } from '../editor/draft-guard.tsx';
import { leaveDrafts } from '../editor/drafts.ts';
import { Breadcrumb } from '../parts/breadcrumb.tsx';
import { Said } from '../parts/said.tsx';
import { Wait } from '../parts/wait.tsx';
import { useAutoLock } from '../session/auto-lock.ts';
import { LockContext } from '../session/lock-context.ts';
import type { Session } from '../session/session.ts';
import { FailedReads } from './failed-reads.tsx';
import { Palette } from './palette.tsx';
import { SiteWarning } from './site-warning.tsx';
import { BlockedReads, Prompts } from './prompts.tsx';
import { Side } from './side.tsx';

interface ShellProps {
  readonly session: Session | undefined;
  readonly lock: () => void;
  /** The node does not answer at the moment. */
  readonly isAway: boolean;
}

/** Completes a URL that was opened without a namespace. */
function useNamespaceInUrl(): void {
  const { history } = useRouter();
  useEffect(() => {
    const { href, pathname, search, hash } = namespaceRewrite.output({ url: new URL(location.href) });
    if (href !== location.href) history.replace(pathname + search + hash);
  }, [history]);
}

/** A screen, and what is always beside it. */
export function Shell({ session, lock, isAway }: ShellProps): ReactElement {
  useAutoLock(lock);
  useNamespaceInUrl();
  // Only the idle lock drops a draft without a question.
  const askToLock = useCallback(() => leaveDrafts(lock), [lock]);
  const main = useRef<HTMLElement>(null);
  const [isFinding, setFinding] = useState(false);
  const { pathname } = useLocation();
  const last = useRef(pathname);
  useEffect(() => {
    // The keyboard goes on at the new screen.
    if (last.current !== pathname) main.current?.focus();
    last.current = pathname;
  }, [pathname]);
  useEffect(() => {
    const find = (event: KeyboardEvent): void => {
      if (event.key.toLowerCase() !== 'k' || !(event.ctrlKey || event.metaKey)) return;
      event.preventDefault();
      // What is typed next goes into its field: the focus is there before the next key comes.
      flushSync(() => setFinding(true));
    };
    addEventListener('keydown', find);
    return () => removeEventListener('keydown', find);
  }, []);
  return (
    <div className="shell">
      <a className="skip" href="#main">
        Skip to content
      </a>
      <Side session={session} lock={askToLock} find={() => setFinding(true)} />
      <main id="main" ref={main} className="page" tabIndex={-1}>
        {isAway && (
          <p className="trouble" role="alert">
            <b>This node is not responding.</b> The data shown may be out of date. Retrying every few seconds.
          </p>
        )}
        {!isPageWithinSignIn() && (
          <p className="trouble" role="alert">
            <b>This page is in the namespace {namespace() || 'root'}.</b> You signed in to{' '}
            <a href={pageUrl(signInNamespace())}>{signInNamespace()}</a>. To sign in here, choose Lock in the account
            menu.
          </p>
        )}
        <BlockedReads />
        <SiteWarning />
        {!isAway && <FailedReads />}
        {namespace() !== '' && <Breadcrumb />}
        <Suspense fallback={<Wait />}>
          <LockContext value={lock}>
            <Outlet />
          </LockContext>
        </Suspense>
      </main>
      {isFinding && <Palette lock={askToLock} close={() => setFinding(false)} />}
      <Prompts />
      <DraftGuard page={main} />
      <Said />
    </div>
  );
}
