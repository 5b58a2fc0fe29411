import type { ReactElement } from 'react';
import { displayJson, displayKey, parseExact } from '@coffer/secret-files';
import { readFailure } from '../../api/api-error.ts';
import { askText } from '../../api/ask.ts';
import type { Review } from '../../approvals/use-review.ts';
import { say } from '../../parts/said.tsx';
import { useBriefly } from '../../parts/use-briefly.ts';

type KeyChanges = NonNullable<Review['changes']>;

/** In the order in which they are listed. */
const LABELS = {
  removed: 'Removed',
  changed: 'Changed',
  overwritten: 'Overwritten',
  added: 'Added',
  unchanged: 'Unchanged',
};

function versionsText({ secret, versions, current_version: current }: Review): string {
  if (!versions)
    return current === null
      ? ''
      : current === 0
        ? 'It creates the secret.'
        : `Compared with version ${String(current)}.`;
  if (versions.length === 0) return 'It affects no version that has data.';
  const named = `${versions.length === 1 ? 'version' : 'versions'} ${versions.join(', ')}`;
  // Optional in stored requests: the action.
  if (!secret) return `It affects ${named}.`;
  if (secret.action === 'undelete') return `It restores ${named}.`;
  return secret.action === 'delete' ? `It deletes ${named}, which can be undone.` : `It destroys ${named} for good.`;
}

interface Row {
  readonly key: string;
  readonly change?: keyof typeof LABELS | undefined;
  readonly from?: unknown;
  readonly to?: unknown;
}

export const KeyTable = ({ rows }: { readonly rows: readonly Row[] }): ReactElement => (
  <table className="review-changes">
    <tbody>
      {rows.map(({ key, change, from, to }) => (
        <tr key={key}>
          <th scope="row">
            <code>{displayKey(key)}</code>
          </th>
          <td data-change={change}>{change && LABELS[change]}</td>
          <td className="review-diff">
            {from !== undefined && <del>{displayJson(from)}</del>}
            {to !== undefined && <ins>{displayJson(to)}</ins>}
          </td>
        </tr>
      ))}
    </tbody>
  </table>
);

/** The keys that a request changes. Values are read on request, and shown for half a minute. */
export function Changes({ review }: { readonly review: Review }): ReactElement | undefined {
  const { accessor, fields, secret, can_read_values: mayRead } = review;
  const [values, hold] = useBriefly<KeyChanges>();
  const changes = values ?? review.changes;
  if (!changes && fields.length === 0 && !mayRead) return undefined;
  const groups = Object.keys(LABELS).map((kind) => ({
    kind,
    keys: changes?.filter(({ change }) => change === kind) ?? [],
  }));
  const counts = groups.flatMap(({ kind, keys }) => (keys.length > 0 ? [`${String(keys.length)} ${kind}`] : []));
  const rows = groups.flatMap(({ kind, keys }) => (kind === 'unchanged' ? [] : keys));
  const toggle = async (): Promise<void> => {
    if (values) return hold(undefined);
    const text = await askText('POST sys/control-group/review/values', { accessor });
    hold((parseExact(text) as { readonly data: Review }).data.changes ?? undefined);
  };
  return (
    <section>
      <h2>{changes ? 'Changes' : secret ? 'Keys sent' : 'Fields sent'}</h2>
      <p>
        {changes ? versionsText(review) : <code>{fields.map(displayKey).join(', ')}</code>}{' '}
        {counts.length > 0 && `Keys: ${counts.join(', ')}.`}
      </p>
      {rows.length > 0 && <KeyTable rows={rows} />}
      {mayRead && (!changes || rows.length > 0) && (
        <button
          type="button"
          className="button small"
          onClick={() => void toggle().catch((error: unknown) => say(readFailure(error)))}
        >
          {values ? 'Hide values' : 'Show values'}
        </button>
      )}
      {!mayRead && !review.outcome && rows.length > 0 && (
        <p className="hint">
          Values are hidden, because you cannot read this secret directly.{' '}
          {rows.some(({ change }) => change === 'overwritten') && 'An overwritten key may keep its value.'}
        </p>
      )}
    </section>
  );
}
