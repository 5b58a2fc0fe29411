import { useEffect, useEffectEvent, useRef, useState } from 'react';
import type { ReactElement } from 'react';
import { useMutation, useQueryClient } from '@tanstack/react-query';
import { Link } from '@tanstack/react-router';
import { readFailure } from '../../api/api-error.ts';
import { outdated } from '../../api/writes.ts';
import { Wait } from '../../parts/wait.tsx';
import { compareEnvironments } from '../../secrets/comparison.ts';
import type { Column, Comparison, Side } from '../../secrets/comparison.ts';
import { promotionsOf } from '../../secrets/promotion.ts';
import type { Promotion } from '../../secrets/promotion.ts';
import { count } from '../../words/time.ts';
import { KeyTable, hasSource } from './key-table.tsx';
import { PromoteDialog } from './promote-dialog.tsx';
import './key-comparison.css';

interface KeyComparisonProps {
  readonly label: string;
  readonly columns: readonly Column[];
  /** In the grid, its headings serve for the keys too. */
  readonly hasHeadings?: boolean;
}

/** A secret's keys by environment. Mounting it reads the secret. */
export function KeyComparison({ label, columns, hasHeadings = false }: KeyComparisonProps): ReactElement {
  const client = useQueryClient();
  const section = useRef<HTMLElement>(null);
  const [comparison, setComparison] = useState<Comparison>();
  const [chosen, setChosen] = useState<ReadonlySet<string>>(new Set());
  const [plans, setPlans] = useState<readonly Promotion[]>([]);
  const [requested, setRequested] = useState<string>();
  // Not a query, which would read the values again by itself.
  const {
    mutate: compare,
    error,
    isPending,
  } = useMutation({
    mutationFn: (prompted: readonly string[]) => compareEnvironments(client, columns, prompted),
    onSuccess: setComparison,
  });
  const begin = useEffectEvent(() => compare([]));
  useEffect(() => begin(), []);
  const refresh = (): void => {
    setRequested(undefined);
    // The control that had the focus may be gone with the difference.
    compare([], { onSettled: () => section.current?.focus({ preventScroll: true }) });
  };
  const compareAgain = (): void => {
    refresh();
    // The grid around the comparison shows the same secrets.
    outdated.set({});
  };
  const promoted = (): void => {
    setChosen(new Set());
    refresh();
  };
  const offered = comparison?.keys.length ? promotionsOf(comparison, chosen) : [];
  return (
    <section
      ref={section}
      className="key-comparison"
      tabIndex={-1}
      aria-label={`Keys of ${label}`}
      aria-busy={isPending}
    >
      {!comparison && !error && <Wait />}
      {comparison && (
        <KeyTable
          hasHeadings={hasHeadings}
          comparison={comparison}
          chosen={chosen}
          choose={offered.length > 0 ? setChosen : undefined}
          preview={setPlans}
        />
      )}
      {comparison && <Unread sides={comparison.sides} compare={compare} />}
      {error && (
        <p className="refused" role="alert">
          {readFailure(error)}
        </p>
      )}
      {requested !== undefined && (
        <p className="requested" role="status">
          {requested} Once it is approved, run it under <Link to="/approvals">Approvals</Link>.
        </p>
      )}
      <div className="row">
        <p className="hint">{comparison && summaryOf(comparison)}</p>
        <button type="button" className="button" onClick={compareAgain}>
          Compare again
        </button>
        {comparison && offered.length > 0 && (
          <Selection comparison={comparison} chosen={chosen} choose={setChosen} preview={() => setPlans(offered)} />
        )}
      </div>
      {comparison && plans[0] && (
        <PromoteDialog
          comparison={comparison}
          plans={plans}
          initial={plans[0]}
          promoted={promoted}
          requested={setRequested}
          close={() => setPlans([])}
        />
      )}
    </section>
  );
}

interface SelectionProps {
  readonly comparison: Comparison;
  readonly chosen: ReadonlySet<string>;
  readonly choose: (keys: ReadonlySet<string>) => void;
  readonly preview: () => void;
}

function Selection({ comparison, chosen, choose, preview }: SelectionProps): ReactElement {
  const missing = comparison.keys.flatMap((row) => (row.status === 'missing' && hasSource(row) ? row.key : []));
  return (
    <>
      {missing.length > 1 && (
        <button type="button" className="button" onClick={() => choose(new Set(missing))}>
          Select missing keys
        </button>
      )}
      <button type="button" className="button" disabled={chosen.size === 0} onClick={preview}>
        Promote selected keys
      </button>
    </>
  );
}

function summaryOf({ sides, keys }: Comparison): string {
  const isComplete = sides.every(({ seen }) => seen !== 'nothing');
  if (keys.length === 0) return isComplete ? 'The secret has no keys in any environment.' : 'The keys are unknown.';
  const parts = (['missing', 'different', 'equal', 'unknown'] as const).flatMap((status) => {
    const number = keys.filter((key) => key.status === status).length;
    return number === 0 ? [] : `${String(number)} ${status}`;
  });
  return `${count(keys.length, isComplete ? 'key' : 'known key')}: ${parts.join(', ')}. In a row, equal values have the same letter.`;
}

interface UnreadProps {
  readonly sides: readonly Side[];
  readonly compare: (prompted: readonly string[]) => void;
}

/** Says why an environment was not compared. */
function Unread({ sides, compare }: UnreadProps): readonly ReactElement[] {
  const read = sides.flatMap(({ seen, environment }) => (seen === 'values' ? environment.folder : []));
  return sides
    .filter(({ seen }) => seen === 'keys' || seen === 'nothing')
    .map(({ environment: { folder, name }, access, seen }) => (
      <p key={folder}>
        {access.needs('read') ? (
          <>
            Reading {name} needs {access.needs('read')}.{' '}
            <button type="button" className="link" onClick={() => compare([...read, folder])}>
              Read {name}
            </button>
          </>
        ) : (
          `You may not read the ${seen === 'keys' ? 'values' : 'keys or values'} in ${name}.`
        )}
      </p>
    ));
}
