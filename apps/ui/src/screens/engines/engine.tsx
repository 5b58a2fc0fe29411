import { Suspense } from 'react';
import type { ReactElement } from 'react';
import { Link, Navigate, useParams, useSearch } from '@tanstack/react-router';
import { layoutOf } from '../../engines/layouts/index.ts';
import { isBuiltIn } from '../../engines/mounting.ts';
import { canTryLogin } from '../../engines/trial.ts';
import { useAllMounts } from '../../engines/use-api-document.ts';
import { Breadcrumb } from '../../parts/breadcrumb.tsx';
import { Icon } from '../../parts/icon.tsx';
import { PageHead } from '../../parts/page-head.tsx';
import { Wait } from '../../parts/wait.tsx';
import { rememberStore } from '../../secrets/use-open-store.ts';
import { AllPaths } from './all-paths.tsx';
import { OWN_PAGES } from './pages-by-type.ts';
import { SettingsPage } from './settings/mount-settings.tsx';
import { SettingsLink } from './settings/settings-link.tsx';
import { TryLogin } from './try-login.tsx';
import './engines.css';

/** In the place of a path: has somebody try a login. */
const TRY = 'try';

/** One engine or login: by a page of its type where there is one, else by the fields that it declares. */
export function Engine(): ReactElement {
  const { _splat: given = '' } = useParams({ strict: false });
  const { at, name } = useSearch({ strict: false });
  const { data: mounts = [], isPending } = useAllMounts();
  const mount = given.endsWith('/') ? given : `${given}/`;
  const type = mounts.find(({ path }) => path === mount)?.type ?? '';
  const special = mount.startsWith('auth/') ? undefined : OWN_PAGES[type];
  const Own = special ?? (layoutOf(mount, type).length > 0 ? SettingsPage : undefined);
  const isOwn = Own !== undefined && at === undefined;
  if (mount === 'cubbyhole/' && at === undefined)
    return <Navigate to="/tools" search={{ tool: 'cubbyhole' }} replace />;
  if (mount === 'identity/' && at === undefined) return <Navigate to="/identity" replace />;
  return (
    <>
      <Breadcrumb>
        <Link to="/engines">Engines and auth methods</Link>
        <Icon name="right" />
      </Breadcrumb>
      <PageHead
        title={mount}
        action={
          <div className="row">
            {type === 'kv' && (
              <Link className="button" to="/secrets" onClick={() => rememberStore(mount)}>
                View secrets
              </Link>
            )}
            {(!isBuiltIn(type) || mount === 'auth/token/') && <SettingsLink mount={mount} />}
            {canTryLogin(mount, type) && at !== TRY && (
              <Link className="button" to="/engine/$" params={{ _splat: mount }} search={{ at: TRY }}>
                Test
              </Link>
            )}
            {(isOwn || at === TRY) && (
              <Link className="button" to="/engine/$" params={{ _splat: mount }} search={{ at: 'all' }}>
                All paths
              </Link>
            )}
            {Own && !isOwn && (
              <Link className="button" to="/engine/$" params={{ _splat: mount }}>
                Common tasks
              </Link>
            )}
          </div>
        }
      />
      {isPending ? (
        <Wait />
      ) : isOwn ? (
        <Suspense fallback={<Wait />}>
          <Own key={mount} mount={mount} type={type} name={name} />
        </Suspense>
      ) : at === TRY && canTryLogin(mount, type) ? (
        <TryLogin mount={mount} />
      ) : (
        <AllPaths mount={mount} at={at} name={name} />
      )}
    </>
  );
}
