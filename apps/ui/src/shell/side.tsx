import { useState } from 'react';
import type { ReactElement } from 'react';
import { Link, useLocation } from '@tanstack/react-router';
import { Icon } from '../parts/icon.tsx';
import type { Session } from '../session/session.ts';
import { AccountMenu } from './account-menu.tsx';
import { NamespaceSwitcher } from './namespace-switcher.tsx';
import { useScreens } from './screens.ts';
import { PendingCount } from './pending-count.tsx';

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
                  {to === '/approvals' && <PendingCount />}
                </Link>
              ))}
            </div>
          ))}
        </nav>
        <AccountMenu session={session} lock={lock} navigated={() => setUnfolded(false)} />
      </div>
    </header>
  );
}
