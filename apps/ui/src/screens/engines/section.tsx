import { useState } from 'react';
import type { ReactElement, ReactNode } from 'react';
import { Link } from '@tanstack/react-router';
import { useCapabilities } from '../../api/capabilities.ts';
import { useNames } from '../../engines/use-names.ts';
import { Failure } from '../../parts/failure.tsx';
import { LongTable } from '../../parts/long-table.tsx';
import { Wait } from '../../parts/wait.tsx';
import { Named } from './named.tsx';

interface SectionProps {
  readonly mount: string;
  /** Where they are in the mount, with a slash at its end. */
  readonly folder: string;
  readonly title: string;
  /** What one is called. */
  readonly kind: string;
  /** The cells of the first row. */
  readonly head: ReactNode;
  readonly row: (name: string) => ReactNode;
}

/** All things of a kind in an engine as a table, with the way to another one. */
export function Section({ mount, folder, title, kind, head, row }: SectionProps): ReactElement | null {
  const { names, mayList, mayHaveOthers, isPending, error } = useNames(mount + folder);
  const { may } = useCapabilities([`${mount}${folder}*`]);
  const [named, setNamed] = useState<readonly string[]>([]);
  const shown = [...new Set([...names, ...named])];
  if (!isPending && !mayList && !mayHaveOthers && shown.length === 0) return null;
  return (
    <section>
      <h2>
        {title}
        {may(`${mount}${folder}*`, 'create', 'update') && (
          <Link to="/configure/$" params={{ _splat: mount }} search={{ kind: folder }}>
            New {kind}
          </Link>
        )}
      </h2>
      {error && <Failure error={error} path={mount + folder} operation="list" />}
      {isPending && <Wait />}
      {!isPending && mayHaveOthers && (
        <Named label={`Name of the ${kind}`} open={(name) => setNamed([...new Set([...named, name])])} />
      )}
      {!isPending && mayList && !error && names.length === 0 && <p className="read">None yet.</p>}
      {shown.length > 0 && <LongTable names={shown} head={head} row={row} />}
    </section>
  );
}
