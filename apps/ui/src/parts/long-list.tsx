import { useRef } from 'react';
import type { ReactElement, ReactNode } from 'react';
import { useVirtualizer } from '@tanstack/react-virtual';

const ROW_PX = 28;

interface LongListProps {
  readonly names: readonly string[];
  readonly row: (name: string) => ReactNode;
}

/** Any number of names: only those that are seen are in the page. */
export function LongList({ names, row }: LongListProps): ReactElement {
  const frame = useRef<HTMLDivElement>(null);
  const virtual = useVirtualizer({
    count: names.length,
    getScrollElement: () => frame.current,
    estimateSize: () => ROW_PX,
    overscan: 12,
  });
  return (
    <div className="long-list" ref={frame}>
      <ul style={{ height: virtual.getTotalSize() }}>
        {virtual.getVirtualItems().map(({ index, start }) => {
          const name = names[index] ?? '';
          return (
            <li
              key={name}
              ref={virtual.measureElement}
              data-index={index}
              style={{ transform: `translateY(${String(start)}px)` }}
              title={name}
            >
              {row(name)}
            </li>
          );
        })}
      </ul>
    </div>
  );
}
