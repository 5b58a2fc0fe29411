import { useEffect, useRef } from 'react';
import type { ReactElement } from 'react';
import { useQuery } from '@tanstack/react-query';
import { askData } from '../../api/ask.ts';
import { momentExactly } from '../../words/time.ts';
import { Loaded } from './loaded.tsx';
import { ADMIN_PATHS } from './paths.ts';
import { Table } from './table.tsx';
import type { Column } from './table.tsx';
import type { Data } from '@coffer/api-types';

type Delivery = Data<'GET sys/events/webhooks/{name}/deliveries'>['deliveries'][number];

const REFRESH_MS = 5000;

const COLUMNS: readonly Column<Delivery>[] = [
  { title: 'Time', cell: ({ time }) => momentExactly(time) },
  {
    title: 'Event',
    cell: ({ event_type: type, path }) => (
      <>
        {type}
        <small>{path}</small>
      </>
    ),
  },
  { title: 'Event ID', isWide: true, cell: ({ event_id: id }) => <code>{id}</code> },
  {
    title: 'Result',
    cell: ({ delivered, error }) => (delivered ? 'Delivered' : <span className="bad">Failed: {error}</span>),
  },
];

/** The latest delivery attempts of a webhook. */
export function WebhookDeliveries({ name }: { readonly name: string }): ReactElement {
  const query = useQuery({
    queryKey: ['webhooks', 'deliveries', name],
    queryFn: ({ signal }) => askData('GET sys/events/webhooks/{name}/deliveries', { name }, { signal }),
    refetchInterval: ({ state }) => !state.error && REFRESH_MS,
  });
  const heading = useRef<HTMLHeadingElement>(null);
  useEffect(() => heading.current?.focus(), [name]);
  return (
    <section>
      <h2 ref={heading} tabIndex={-1}>
        Deliveries of {name}
      </h2>
      <Loaded query={query} path={`${ADMIN_PATHS.webhooks}${name}/deliveries`}>
        {({ deliveries }) => (
          <Table rows={deliveries} keyOf={(_, index) => String(index)} columns={COLUMNS} empty="No attempts yet." />
        )}
      </Loaded>
      <p className="foot">
        The latest attempts since the active node took over. A failed event is retried until it is delivered.
      </p>
    </section>
  );
}
