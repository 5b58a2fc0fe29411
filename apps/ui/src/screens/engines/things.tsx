import { useState } from 'react';
import type { ReactElement, ReactNode } from 'react';
import { Link, useNavigate } from '@tanstack/react-router';
import { useCapabilities } from '../../api/capabilities.ts';
import { useNames } from '../../engines/use-names.ts';
import { Failure } from '../../parts/failure.tsx';
import { Icon } from '../../parts/icon.tsx';
import { Needs } from '../../parts/needs.tsx';
import { Wait } from '../../parts/wait.tsx';
import { Named } from './named.tsx';
import { Names } from './names.tsx';

interface ThingsProps {
  readonly mount: string;
  /** Where they are in the mount, with a slash at its end. */
  readonly folder: string;
  /** What one is called. */
  readonly kind: string;
  /** The one that is looked at; the first one if not given. */
  readonly name: string | undefined;
  /** Makes another one, and says how it is called. */
  readonly make: (done: (name: string) => void) => ReactNode;
  readonly children: (name: string) => ReactNode;
}

/** All things of a kind in an engine, beside the one that is looked at. */
export function Things({ mount, folder, kind, name, make, children }: ThingsProps): ReactElement {
  const navigate = useNavigate();
  const { names, mayList, mayHaveOthers, isPending, error } = useNames(mount + folder);
  const { may } = useCapabilities([`${mount}${folder}*`]);
  const [isMaking, setMaking] = useState(false);
  const go = async (next: string): Promise<void> => {
    setMaking(false);
    await navigate({ to: '/engine/$', params: { _splat: mount }, search: { name: next } });
  };
  if (isPending) return <Wait />;
  if (error) return <Failure error={error} path={mount + folder} operation="list" />;
  const chosen = name ?? names[0];
  const isEmpty = mayList && names.length === 0;
  return (
    <div className="resources">
      <nav aria-label={`Each ${kind}`}>
        {may(`${mount}${folder}*`, 'create', 'update') && (
          <button type="button" className="button" aria-expanded={isMaking} onClick={() => setMaking(!isMaking)}>
            <Icon name="plus" />
            New {kind}
          </button>
        )}
        {(mayList || names.length > 0) && (
          <Names
            names={names}
            row={(each) => (
              <Link
                to="/engine/$"
                params={{ _splat: mount }}
                search={{ name: each }}
                aria-current={each === chosen && !isMaking ? 'page' : undefined}
                onClick={() => setMaking(false)}
              >
                {each}
              </Link>
            )}
          />
        )}
        {!mayList && (mayHaveOthers || names.length === 0) && <Named label={`Name of the ${kind}`} open={go} />}
      </nav>
      {isMaking ? (
        <section>{make((next) => void go(next))}</section>
      ) : chosen === undefined ? (
        <div>
          <p className="read">{isEmpty ? `There is no ${kind} yet.` : `Enter the name of the ${kind} to use.`}</p>
          {!mayList && <Needs what="The list" capability="list" path={mount + folder} />}
        </div>
      ) : (
        <section key={chosen}>{children(chosen)}</section>
      )}
    </div>
  );
}
