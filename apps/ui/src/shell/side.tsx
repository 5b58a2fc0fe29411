import { useState } from 'react';
import type { ReactElement } from 'react';
import { Link, useLocation } from '@tanstack/react-router';
import { Icon } from '../parts/icon.tsx';
import { IDLE_MS_MAX, SESSION_MS_MAX } from '../session/auto-lock.ts';
import { useRaft, useSeal } from '../session/cluster.ts';
import type { Session } from '../session/session.ts';
import { nowMs } from '../clock.ts';
import { lasts } from '../words/time.ts';
import { NamespaceSwitcher } from './namespace-switcher.tsx';
import { useScreens } from './screens.ts';
import { SchemeSwitch } from './scheme-switch.tsx';

interface SideProps {
  readonly session: Session | undefined;
  readonly lock: () => void;
  readonly find: () => void;
}

/** What is always visible: where one is, who one is, the way out. */
export function Side({ session, lock, find }: SideProps): ReactElement {
  const [isUnfolded, setUnfolded] = useState(false);
  const screens = useScreens();
  const { pathname } = useLocation();
  return (
    <header className={isUnfolded ? 'side unfolded' : 'side'}>
      <div className="side-top">
        <Link className="brand" to="/">
          <Icon name="coffer" />
          Coffer
        </Link>
        <button
          className="menu"
          type="button"
          aria-expanded={isUnfolded}
          aria-controls="side-rest"
          onClick={() => setUnfolded(!isUnfolded)}
        >
          <Icon name="menu" label="Menu" />
        </button>
      </div>
      <button className="find" type="button" onClick={find}>
        <Icon name="search" />
        Search or run <kbd>Ctrl K</kbd>
      </button>
      <NamespaceSwitcher />
      <div id="side-rest" className="side-rest">
        <nav aria-label="Main">
          {[...Map.groupBy(screens, ({ group }) => group ?? '')].map(([group, members]) => (
            <div key={group} {...(group !== '' && { role: 'group', 'aria-labelledby': `nav-${group}` })}>
              {group !== '' && <p id={`nav-${group}`}>{group}</p>}
              {members.map(({ to, icon, name, subpages }) => (
                <Link
                  key={to}
                  to={to}
                  aria-current={subpages?.test(pathname) ? 'true' : undefined}
                  activeOptions={{ exact: to === '/' }}
                  activeProps={{ 'aria-current': 'page' }}
                  onClick={() => setUnfolded(false)}
                >
                  <Icon name={icon} />
                  {name}
                </Link>
              ))}
            </div>
          ))}
        </nav>
        <div className="side-foot">
          <Where session={session} navigated={() => setUnfolded(false)} />
          <div className="side-tools">
            <button className="button small" type="button" onClick={lock}>
              <Icon name="lock" />
              Lock
            </button>
            <SchemeSwitch />
          </div>
        </div>
      </div>
    </header>
  );
}

function Where({ session, navigated }: Pick<SideProps, 'session'> & { readonly navigated: () => void }): ReactElement {
  const { data: seal } = useSeal();
  const { data: raft } = useRaft();
  const servers = Object.values(raft?.servers ?? {});
  const serving = servers.filter(({ healthy }) => healthy).length;
  return (
    <dl className="where">
      <div>
        <dt>Cluster</dt>
        <dd>{seal?.cluster_name ?? '–'}</dd>
      </div>
      {servers.length > 0 && (
        <div>
          <dt>Nodes</dt>
          <dd className={serving < servers.length ? 'warn' : ''}>
            {serving} of {servers.length} healthy
          </dd>
        </div>
      )}
      <div>
        <dt>User</dt>
        <dd>
          <Link to="/account" title="Your account" onClick={navigated}>
            {session?.client_name || session?.display_name || 'Account'}
          </Link>
        </dd>
      </div>
      <div>
        <dt>Session</dt>
        <dd>{endOf(session)}</dd>
      </div>
      <div>
        <dt>Help</dt>
        <dd>
          <a href="/ui/docs/" target="_blank" rel="noreferrer">
            Manual
          </a>
        </dd>
      </div>
    </dl>
  );
}

/** A token may outlast the session by far. */
function endOf(session: Session | undefined): string {
  const leftMs = session?.expire_time ? new Date(session.expire_time).getTime() - nowMs() : Infinity;
  return leftMs < SESSION_MS_MAX ? `${lasts(leftMs / 1000)} left` : `expires after ${lasts(IDLE_MS_MAX / 1000)} idle`;
}
