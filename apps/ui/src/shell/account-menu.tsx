import { useId, useRef } from 'react';
import type { ReactElement } from 'react';
import { Link } from '@tanstack/react-router';
import { nowMs } from '../clock.ts';
import { Icon } from '../parts/icon.tsx';
import { IDLE_MS_MAX, SESSION_MS_MAX } from '../session/auto-lock.ts';
import { useRaft, useSeal } from '../session/cluster.ts';
import type { Session } from '../session/session.ts';
import { clusterName } from '../words/cluster-name.ts';
import { lasts } from '../words/time.ts';
import { SchemeSwitch } from './scheme-switch.tsx';

interface AccountMenuProps {
  readonly session: Session | undefined;
  readonly lock: () => void;
  readonly navigated: () => void;
}

/** A token may outlast the session by far. */
function endOf(session: Session | undefined): string {
  const leftMs = session?.expire_time ? new Date(session.expire_time).getTime() - nowMs() : Infinity;
  return leftMs < SESSION_MS_MAX ? `${lasts(leftMs / 1000)} left` : `expires after ${lasts(IDLE_MS_MAX / 1000)} idle`;
}

/** The user's name, which opens the account, the manual, the theme and the lock. */
export function AccountMenu({ session, lock, navigated }: AccountMenuProps): ReactElement {
  const id = useId();
  const menu = useRef<HTMLDivElement>(null);
  const { data: seal } = useSeal();
  const servers = Object.values(useRaft().data?.servers ?? {});
  const healthy = servers.filter((server) => server.healthy).length;
  const name = session?.client_name || session?.display_name || 'Account';
  const leave = (): void => {
    menu.current?.hidePopover();
    navigated();
  };
  return (
    <div className="side-foot">
      <button className="switcher" type="button" popoverTarget={id} title={name}>
        <Icon name="identity" />
        <span>
          <span className="hide">Account menu: </span>
          {name}{' '}
          {servers.length > 0 && (
            <small className={healthy < servers.length ? 'warn' : ''}>
              Nodes: {healthy} of {servers.length} healthy
            </small>
          )}
        </span>
        <Icon name="down" />
      </button>
      <div id={id} ref={menu} className="account-menu" popover="auto">
        <dl className="where">
          <div>
            <dt>Cluster</dt>
            <dd>{seal ? clusterName(seal.cluster_name) : 'unknown'}</dd>
          </div>
          <div>
            <dt>Session</dt>
            <dd>{endOf(session)}</dd>
          </div>
        </dl>
        <Link to="/account" onClick={leave}>
          <Icon name="identity" />
          Your account
        </Link>
        <a href="/ui/docs/" target="_blank" rel="noreferrer" onClick={leave}>
          <Icon name="audit" />
          Manual
        </a>
        <div className="side-tools">
          <button className="button small" type="button" onClick={lock}>
            <Icon name="lock" />
            Lock
          </button>
          <SchemeSwitch />
        </div>
      </div>
    </div>
  );
}
