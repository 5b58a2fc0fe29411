import { useEffect, useState } from 'react';
import type { ReactElement } from 'react';
import { sentenceOf } from '../../api/api-error.ts';
import { Wait } from '../../parts/wait.tsx';
import { Well } from '../../parts/well.tsx';
import { changedNames } from '../../secrets/store.ts';
import type { Place } from '../../secrets/store.ts';
import { count } from '../../words/time.ts';
import { readValue } from './keys.tsx';

interface ComparisonProps {
  readonly place: Place;
  readonly from: number;
  readonly to: number;
}

interface Found {
  readonly changed: readonly string[];
  readonly same: number;
}

/** Which keys a version changed; both values stay in their wells. */
export function Comparison({ place, from, to }: ComparisonProps): ReactElement {
  const [found, setFound] = useState<Found | string>();
  useEffect(() => {
    changedNames(place, from, to).then(setFound, (error: unknown) =>
      setFound(`Comparison failed. ${sentenceOf(error)}`),
    );
    // The place is the same for as long as this is shown.
    // eslint-disable-next-line react-hooks/exhaustive-deps
  }, [from, to]);
  return (
    <tr className="diff">
      <td colSpan={4}>
        {found === undefined ? (
          <Wait />
        ) : typeof found === 'string' ? (
          <p className="refused">{found}</p>
        ) : (
          <>
            <Changed place={place} names={found.changed} from={from} to={to} />
            <p className="foot">{count(found.same, 'other key')} did not change.</p>
          </>
        )}
      </td>
    </tr>
  );
}

interface ChangedProps {
  readonly place: Place;
  readonly names: readonly string[];
  readonly from: number;
  readonly to: number;
}

const Changed = ({ place, names, from, to }: ChangedProps): ReactElement => (
  <table>
    <thead>
      <tr>
        <th>Key</th>
        <th>Version {from}</th>
        <th>Version {to}</th>
      </tr>
    </thead>
    <tbody>
      {names.map((name) => (
        <tr key={name}>
          <th scope="row">{name}</th>
          {[from, to].map((version) => (
            <td key={version}>
              <Well label={`${name} in version ${String(version)}`} read={() => readValue(place, name, version)} />
            </td>
          ))}
        </tr>
      ))}
    </tbody>
  </table>
);
