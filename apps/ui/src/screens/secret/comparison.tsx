import { useEffect, useState } from 'react';
import type { ReactElement } from 'react';
import { compareValues } from '@coffer/secret-files';
import type { KeyChange } from '@coffer/secret-files';
import { sentenceOf } from '../../api/api-error.ts';
import { Wait } from '../../parts/wait.tsx';
import { Well } from '../../parts/well.tsx';
import { readValues } from '../../secrets/store.ts';
import type { Place } from '../../secrets/store.ts';
import { count } from '../../words/time.ts';
import { readValue } from './keys.tsx';

interface ComparisonProps {
  readonly place: Place;
  readonly from: number;
  readonly to: number;
}

const isChanged = ({ change }: KeyChange): boolean => change !== 'unchanged';

/** Which keys a version changed; both values stay in their wells. */
export function Comparison({ place, from, to }: ComparisonProps): ReactElement {
  const [found, setFound] = useState<readonly KeyChange[] | string>();
  useEffect(() => {
    Promise.all([readValues(place, from), readValues(place, to)]).then(
      ([before, after]) => setFound(compareValues(before, after)),
      (error: unknown) => setFound(`Comparison failed. ${sentenceOf(error)}`),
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
            <Changed place={place} changes={found.filter(isChanged)} from={from} to={to} />
            <p className="foot">{count(found.filter((key) => !isChanged(key)).length, 'other key')} did not change.</p>
          </>
        )}
      </td>
    </tr>
  );
}

interface ChangedProps {
  readonly place: Place;
  readonly changes: readonly KeyChange[];
  readonly from: number;
  readonly to: number;
}

const Changed = ({ place, changes, from, to }: ChangedProps): ReactElement => (
  <table>
    <thead>
      <tr>
        <th>Key</th>
        <th>Version {from}</th>
        <th>Version {to}</th>
      </tr>
    </thead>
    <tbody>
      {changes.map(({ key, change }) => {
        const well = (version: number): ReactElement => (
          <Well label={`${key} in version ${String(version)}`} read={() => readValue(place, key, version)} />
        );
        return (
          <tr key={key}>
            <th scope="row">{key}</th>
            <td>{change === 'added' ? `Added in version ${String(to)}` : well(from)}</td>
            <td>{change === 'removed' ? 'Removed' : well(to)}</td>
          </tr>
        );
      })}
    </tbody>
  </table>
);
