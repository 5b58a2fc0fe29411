import { useEffect, useRef } from 'react';
import type { KeyboardEvent, ReactElement } from 'react';
import { useWindowVirtualizer } from '@tanstack/react-virtual';
import { OUTCOME_LABELS, callerOf } from '../../audit/audit-log.ts';
import type { AuditEntry } from '../../audit/audit-log.ts';
import { momentExactly } from '../../words/time.ts';

const ROW_PX = 32;
/** The next page is asked for so many rows before the end. */
const AHEAD = 20;

interface EntryListProps {
  readonly entries: readonly AuditEntry[];
  readonly open: AuditEntry | undefined;
  readonly choose: (entry: AuditEntry) => void;
  /** Called when somebody comes near the end. */
  readonly nearEnd: (() => void) | undefined;
}

/** Only the rows that are seen are in the page. Arrows go from one to the next, and open it. */
export function EntryList({ entries, open, choose, nearEnd }: EntryListProps): ReactElement {
  const list = useRef<HTMLOListElement>(null);
  const virtual = useWindowVirtualizer({
    count: entries.length,
    estimateSize: () => ROW_PX,
    overscan: 12,
    scrollMargin: list.current?.offsetTop ?? 0,
  });
  const rows = virtual.getVirtualItems();
  const isNearEnd = (rows.at(-1)?.index ?? 0) >= entries.length - AHEAD;
  useEffect(() => {
    if (isNearEnd) nearEnd?.();
  }, [isNearEnd, nearEnd]);
  const go = (event: KeyboardEvent): void => {
    const step = event.key === 'ArrowDown' ? 1 : event.key === 'ArrowUp' ? -1 : 0;
    const row = event.target instanceof HTMLElement ? event.target.dataset.at : undefined;
    const next = Number(row) + step;
    const entry = entries[next];
    if (step === 0 || row === undefined || !entry) return;
    event.preventDefault();
    choose(entry);
    virtual.scrollToIndex(next);
    requestAnimationFrame(() => list.current?.querySelector<HTMLElement>(`[data-at="${String(next)}"]`)?.focus());
  };
  return (
    <ol
      ref={list}
      className="log"
      aria-label="Requests, newest first"
      style={{ height: virtual.getTotalSize() }}
      onKeyDown={go}
    >
      {rows.map(({ index, start }) => {
        const found = entries[index];
        return (
          found && (
            <li
              key={`${found.node_id} ${found.entry.request.id}`}
              ref={virtual.measureElement}
              data-index={index}
              aria-setsize={entries.length}
              aria-posinset={index + 1}
              style={{ transform: `translateY(${String(start - virtual.options.scrollMargin)}px)` }}
            >
              <EntryRow found={found} at={index} isOpen={found === open} choose={choose} />
            </li>
          )
        );
      })}
    </ol>
  );
}

interface EntryRowProps {
  readonly found: AuditEntry;
  readonly at: number;
  readonly isOpen: boolean;
  readonly choose: (entry: AuditEntry) => void;
}

function EntryRow({ found, at, isOpen, choose }: EntryRowProps): ReactElement {
  const { entry, outcome } = found;
  const { request, time } = entry;
  return (
    <button type="button" data-at={at} aria-pressed={isOpen} onClick={() => choose(found)}>
      <span className="n">{momentExactly(time)}</span>
      <span className="strong">{callerOf(found) ?? 'unauthenticated'}</span>
      <span>{request.operation}</span>
      <code title={request.path}>{request.path}</code>
      <span className="wide">{request.remote_address}</span>
      <span className={outcome === 'fine' ? '' : 'warn'}>
        {outcome === 'fine' ? '' : OUTCOME_LABELS[outcome]?.toLowerCase()}
        {found.events?.includes('held') && 'held'}
      </span>
    </button>
  );
}
