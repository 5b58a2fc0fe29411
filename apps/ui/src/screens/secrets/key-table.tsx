import type { ReactElement } from 'react';
import { describeReference, displayKey } from '@coffer/secret-files';
import type { ComparedKey } from '@coffer/secret-files';
import { Well } from '../../parts/well.tsx';
import { referencesAt } from '../../secrets/comparison.ts';
import type { Comparison, Side } from '../../secrets/comparison.ts';
import { promotionsOf, writeOperation } from '../../secrets/promotion.ts';
import type { Promotion } from '../../secrets/promotion.ts';
import { readValue } from '../secret/keys.tsx';

interface KeyTableProps {
  readonly comparison: Comparison;
  readonly hasHeadings: boolean;
  readonly chosen: ReadonlySet<string>;
  /** Undefined: the token can promote nothing. */
  readonly choose: ((keys: ReadonlySet<string>) => void) | undefined;
  readonly preview: (plans: readonly Promotion[]) => void;
}

const STATUS = { missing: 'Missing', different: 'Different', equal: 'Equal', unknown: 'Unknown' } as const;

/** Whether one of its values may be read. */
export const hasSource = ({ states }: ComparedKey): boolean => states.includes(0);

/** Keys down, environments across, in the columns of the grid. */
export function KeyTable({ comparison, hasHeadings, chosen, choose, preview }: KeyTableProps): ReactElement | null {
  const { sides, keys } = comparison;
  if (keys.length === 0) return null;
  const toggle = (key: string): void => {
    const next = new Set(chosen);
    if (!next.delete(key)) next.add(key);
    choose?.(next);
  };
  const warningsOf = (key: string): readonly string[] =>
    sides.flatMap((side) =>
      referencesAt(comparison, side, side, [key]).flatMap((each) =>
        each.problem ? describeReference(each, side.environment.name) : [],
      ),
    );
  return (
    <table className="key-table">
      <thead className={hasHeadings ? undefined : 'hide'}>
        <tr>
          <th>Key</th>
          <th>Status</th>
          {sides.map(({ environment: { folder, name } }) => (
            <th key={folder}>{name}</th>
          ))}
        </tr>
      </thead>
      <tbody>
        {keys.map((row) => (
          <tr key={row.key}>
            <th scope="row">
              <label>
                {choose && (
                  <input
                    type="checkbox"
                    aria-label={`Select ${displayKey(row.key)}`}
                    disabled={!hasSource(row)}
                    checked={chosen.has(row.key)}
                    onChange={() => toggle(row.key)}
                  />
                )}
                <code>{displayKey(row.key)}</code>
              </label>
            </th>
            <td data-status={row.status}>
              {row.status === 'equal' && warningsOf(row.key).length > 0 ? 'Same text' : STATUS[row.status]}
            </td>
            {sides.map((side) => (
              <td key={side.environment.folder} data-environment={side.environment.name}>
                <KeyCell comparison={comparison} row={row} side={side} preview={preview} />
              </td>
            ))}
            {warningsOf(row.key).map((text) => (
              <td key={text} className="reference-warning">
                {text}
              </td>
            ))}
          </tr>
        ))}
      </tbody>
    </table>
  );
}

interface KeyCellProps extends Pick<KeyTableProps, 'comparison' | 'preview'> {
  readonly row: ComparedKey;
  readonly side: Side;
}

function KeyCell({ comparison, row, side, preview }: KeyCellProps): ReactElement {
  const state = row.states[comparison.sides.indexOf(side)];
  const { place, version, access, environment } = side;
  const key = displayKey(row.key);
  if (typeof state === 'number') {
    // An approval or MFA code covers the request that compared, which named no version.
    const read = (): Promise<string> => readValue(place, row.key, access.needs('read') ? 0 : version);
    return (
      <>
        <span className="letter" data-differs={row.states.includes(1)}>
          {(state + 10).toString(36).toUpperCase()}
        </span>
        <Well key={version} label={`${key} in ${environment.name}`} read={read} />
      </>
    );
  }
  if (state !== 'missing') return <span className="slot">{state === 'unread' ? 'Set, value unknown' : 'Unknown'}</span>;
  return (
    <span className="slot lacking">
      Missing
      {hasSource(row) && writeOperation(side) && (
        <button
          type="button"
          className="link"
          aria-label={`Promote ${key} to ${environment.name}`}
          onClick={() => preview(promotionsOf(comparison, new Set([row.key])).filter(({ to }) => to === side))}
        >
          Promote
        </button>
      )}
    </span>
  );
}
