import { useEffect, useRef, useState } from 'react';
import type { CSSProperties, KeyboardEvent, ReactElement } from 'react';
import { defaultRangeExtractor, useWindowVirtualizer } from '@tanstack/react-virtual';
import type { GridRow } from '../../secrets/grid.ts';
import { EnvironmentName } from './environment-name.tsx';
import { SecretRow } from './secret-row.tsx';
import type { GridColumns } from './secret-row.tsx';

const ROW_PX = 36;
/** How many rows before the last one more are asked for. */
const AHEAD = 10;

interface SecretGridProps {
  readonly columns: GridColumns;
  readonly rows: readonly GridRow[];
  /** Whether the environments' own secrets are compared at once, which reads them. */
  readonly startsOpen: boolean;
  /** Reads on where the last rows come into sight. */
  readonly more: (() => void) | undefined;
}

/** Secrets down, environments across. Only the rows that are seen are in the page; arrows go from cell to cell. */
export function SecretGrid({ columns, rows, startsOpen, more }: SecretGridProps): ReactElement {
  const body = useRef<HTMLDivElement>(null);
  const [openPath, setOpenPath] = useState(startsOpen ? '' : undefined);
  const open = rows.findIndex(({ path }) => path === openPath);
  // Mounting an open row reads its values. So it stays mounted out of sight, and closes if it is filtered out.
  if (openPath !== undefined && open < 0) setOpenPath(undefined);
  const virtual = useWindowVirtualizer({
    count: rows.length,
    estimateSize: () => ROW_PX,
    getItemKey: (index) => rows[index]?.path ?? index,
    overscan: 4,
    scrollMargin: body.current?.offsetTop ?? 0,
    rangeExtractor: (range) =>
      [...new Set([...defaultRangeExtractor(range), ...(open < 0 ? [] : [open])])].sort((a, b) => a - b),
  });
  const items = virtual.getVirtualItems();
  useEffect(() => {
    if ((items.at(-1)?.index ?? 0) > rows.length - AHEAD) more?.();
  });
  return (
    <div
      role="grid"
      aria-label="Secrets"
      aria-rowcount={rows.length + (open < 0 ? 1 : 2)}
      className={columns.environments.length > 0 ? 'grid compared' : 'grid'}
      style={{ '--places': columns.places.length } as CSSProperties}
      onKeyDown={moveFocus}
    >
      <GridHead {...columns} />
      <div role="rowgroup" ref={body} className="grid-rows" style={{ height: virtual.getTotalSize() }}>
        {items.map(({ index, start }) => {
          const row = rows[index];
          if (!row) return undefined;
          return (
            <div
              key={row.path}
              ref={virtual.measureElement}
              data-index={index}
              className={index === open ? 'expanded' : undefined}
              style={{ transform: `translateY(${String(start - virtual.options.scrollMargin)}px)` }}
            >
              <SecretRow
                columns={columns}
                row={row}
                rowIndex={index + (open >= 0 && index > open ? 3 : 2)}
                isOpen={index === open}
                toggle={() => setOpenPath(index === open ? undefined : row.path)}
              />
            </div>
          );
        })}
      </div>
    </div>
  );
}

const CONTROL = 'a, button';

/** Up and down keep the column, if that row has a control there. */
function moveFocus(event: KeyboardEvent): void {
  const { key, target } = event;
  if (!key.startsWith('Arrow') || event.altKey || !(target instanceof HTMLElement)) return;
  const row = target.closest('[role=row]:not(.expansion)');
  if (!row) return;
  event.preventDefault();
  if (key === 'ArrowLeft' || key === 'ArrowRight') {
    const controls = [...row.querySelectorAll<HTMLElement>(CONTROL)];
    return controls[controls.indexOf(target) + (key === 'ArrowLeft' ? -1 : 1)]?.focus();
  }
  const next = row.parentElement?.[key === 'ArrowUp' ? 'previousElementSibling' : 'nextElementSibling'];
  const cell = next?.firstElementChild?.children[[...row.children].findIndex((each) => each.contains(target))];
  (cell?.querySelector<HTMLElement>(CONTROL) ?? next?.querySelector<HTMLElement>(CONTROL))?.focus();
}

const GridHead = ({ places, environments }: GridColumns): ReactElement => (
  <div role="rowgroup" className="grid-head">
    <div role="row" aria-rowindex={1}>
      <span role="columnheader">Secret</span>
      {environments.length > 0 && <span role="columnheader">Keys</span>}
      {places.map((place) => (
        <span key={place.folder} role="columnheader" title={place.folder}>
          <EnvironmentName {...place} />
        </span>
      ))}
    </div>
  </div>
);
