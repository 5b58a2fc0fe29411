import { useState } from 'react';
import type { ReactElement } from 'react';
import { Link } from '@tanstack/react-router';
import { useCapabilities } from '../../api/capabilities.ts';
import type { May } from '../../api/capabilities.ts';
import { copiesOf } from '../../api/copies.ts';
import { MOUNTING, isBuiltIn, mountingPath, useMountable } from '../../engines/mounting.ts';
import type { MountKind } from '../../engines/mounting.ts';
import { canTryLogin } from '../../engines/trial.ts';
import { useAllMounts } from '../../engines/use-api-document.ts';
import type { AnyMount } from '../../engines/use-api-document.ts';
import { Failure } from '../../parts/failure.tsx';
import { Icon } from '../../parts/icon.tsx';
import { PageHead } from '../../parts/page-head.tsx';
import { Wait } from '../../parts/wait.tsx';
import { useGuides } from '../setup/guides.ts';
import { DisableMount } from './disable-mount.tsx';
import { EnableMount } from './enable-mount.tsx';
import { FoundRow, TryService } from './try-service.tsx';
import type { Finding } from './try-service.tsx';

/** All that is mounted, as far as the session may go there. */
export function Engines(): ReactElement {
  const { data: mounts = [], error, isPending, refetch } = useAllMounts();
  const { guides } = useGuides();
  const { may } = useCapabilities(['sys/mounts']);
  const isLogin = ({ path }: AnyMount): boolean => path.startsWith('auth/');
  return (
    <>
      <PageHead
        title="Engines and auth methods"
        copies={copiesOf({ path: may('sys/mounts', 'read') ? 'sys/mounts' : 'sys/internal/ui/mounts', does: 'read' })}
        action={
          guides.length > 0 && (
            <Link className="button" to="/setup">
              Guided setup
            </Link>
          )
        }
      />
      {error && <Failure error={error} path="sys/mounts" operation="list" retry={refetch} />}
      {isPending && <Wait />}
      {!isPending && !error && (
        <>
          <Mounts title="Secrets engines" kind="secret" mounts={mounts.filter((mount) => !isLogin(mount))} />
          <Mounts title="Auth methods" kind="auth" mounts={mounts.filter(isLogin)} />
        </>
      )}
    </>
  );
}

/** Engines that say whether the service that they speak to lets them in. */
const SERVICES: ReadonlySet<string> = new Set(['aws', 'consul', 'kubernetes', 'ldap', 'rabbitmq']);

const CATALOG = 'sys/plugins/catalog';

interface MountsProps {
  readonly title: string;
  readonly kind: MountKind;
  readonly mounts: readonly AnyMount[];
}

function Mounts({ title, kind, mounts }: MountsProps): ReactElement {
  const [isEnabling, setEnabling] = useState(false);
  const [leaving, setLeaving] = useState<AnyMount>();
  const anywhere = `${MOUNTING[kind]}*`;
  const { may } = useCapabilities([
    anywhere,
    CATALOG,
    ...mounts.flatMap(({ path }) => [mountingPath(path), `${path}check`]),
  ]);
  // The server wants `sudo` for logins, too.
  const mayAlso = (path: string): boolean => kind === 'secret' || may(path, 'sudo');
  const mayDisable = ({ path, type }: AnyMount): boolean =>
    !isBuiltIn(type) && may(mountingPath(path), 'delete') && mayAlso(mountingPath(path));
  const mayEnable = may(anywhere, 'create', 'update') && mayAlso(anywhere);
  const mayReadCatalog = may(CATALOG, 'read');
  const offered = useMountable(kind, mayEnable && mayReadCatalog);
  return (
    <>
      <h2>{title}</h2>
      {mounts.length === 0 ? (
        <p className="read">There are none that you have access to.</p>
      ) : (
        <table>
          <thead>
            <tr>
              <th>Path</th>
              <th>Type</th>
              <th className="wide">Description</th>
              <th>
                <span className="hide">Action</span>
              </th>
            </tr>
          </thead>
          <tbody>
            {mounts.map((mount) => (
              <MountRow
                key={mount.path}
                mount={mount}
                may={may}
                disable={mayDisable(mount) ? () => setLeaving(mount) : undefined}
              />
            ))}
          </tbody>
        </table>
      )}
      {mayEnable && (
        <p className="row">
          <button type="button" className="button" onClick={() => setEnabling(true)}>
            <Icon name="plus" />
            {kind === 'auth' ? 'Enable an auth method' : 'Enable a secrets engine'}
          </button>
        </p>
      )}
      {isEnabling && !offered.isLoading && (
        <EnableMount kind={kind} types={offered.data} close={() => setEnabling(false)} />
      )}
      {leaving && <DisableMount mount={leaving} close={() => setLeaving(undefined)} />}
    </>
  );
}

interface MountRowProps {
  readonly mount: AnyMount;
  readonly may: May;
  /** Undefined: the session may not. */
  readonly disable: (() => void) | undefined;
}

function MountRow({ mount: { path, type, description }, may, disable }: MountRowProps): ReactElement {
  const [finding, setFinding] = useState<Finding>();
  return (
    <>
      <tr>
        <th scope="row">
          <Link to="/engine/$" params={{ _splat: path }}>
            {path}
          </Link>
        </th>
        <td>{type}</td>
        <td className="wide">{description}</td>
        <td>
          <span className="row">
            {canTryLogin(path, type) && (
              <Link to="/engine/$" params={{ _splat: path }} search={{ at: 'try' }} aria-label={`Test, ${path}`}>
                Test
              </Link>
            )}
            {SERVICES.has(type) && !path.startsWith('auth/') && may(`${path}check`, 'update') && (
              <TryService path={`${path}check`} name={path} found={setFinding} />
            )}
            {disable && (
              <button type="button" className="link danger" aria-label={`Disable ${path}`} onClick={disable}>
                Disable
              </button>
            )}
          </span>
        </td>
      </tr>
      <FoundRow finding={finding} columns={4} />
    </>
  );
}
