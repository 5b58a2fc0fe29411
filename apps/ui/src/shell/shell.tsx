import { Suspense, useEffect, useRef, useState } from 'react';
import type { ReactElement } from 'react';
import { flushSync } from 'react-dom';
import { Outlet, useLocation } from '@tanstack/react-router';
import { Said } from '../parts/said.tsx';
import { Wait } from '../parts/wait.tsx';
import { useAutoLock } from '../session/auto-lock.ts';
import type { Session } from '../session/session.ts';
import { Palette } from './palette.tsx';
import { Side } from './side.tsx';

interface ShellProps {
  readonly session: Session | undefined;
  readonly lock: () => void;
  /** The node does not answer at the moment. */
  readonly isAway: boolean;
}

/** A screen, and what is always beside it. */
export function Shell({ session, lock, isAway }: ShellProps): ReactElement {
  useAutoLock(lock);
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
      <Side session={session} lock={lock} find={() => setFinding(true)} />
      <main id="main" ref={main} className="page" tabIndex={-1}>
        {isAway && (
          <p className="trouble" role="alert">
            <b>This node is not responding.</b> The data shown may be out of date. Retrying every few seconds.
          </p>
        )}
        <Suspense fallback={<Wait />}>
          <Outlet />
        </Suspense>
      </main>
      {isFinding && <Palette lock={lock} close={() => setFinding(false)} />}
      <Said />
    </div>
  );
}
