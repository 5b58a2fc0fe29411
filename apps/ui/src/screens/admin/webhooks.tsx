import { useState } from 'react';
import type { ReactElement } from 'react';
import { ApiError } from '../../api/api-error.ts';
import { ask, askData, askList } from '../../api/ask.ts';
import { useCapabilities } from '../../api/capabilities.ts';
import type { Access, Capability } from '../../api/capabilities.ts';
import { copiesOf } from '../../api/copies.ts';
import { namespace } from '../../api/namespace.ts';
import { ActionButton } from '../../parts/action-button.tsx';
import { UNCHANGED } from '../../parts/action.ts';
import { PageHead } from '../../parts/page-head.tsx';
import { ago, count } from '../../words/time.ts';
import { EditAction, NewButton, RowAction, useDialog } from './actions.tsx';
import type { Open } from './actions.tsx';
import { Loaded, Permitted } from './loaded.tsx';
import { usePages } from './pages.tsx';
import type { Row } from './pages.tsx';
import { ADMIN_PATHS } from './paths.ts';
import { useShownOnce } from './shown-once.tsx';
import type { OneTimeSecret } from './shown-once.tsx';
import { Table } from './table.tsx';
import type { Column } from './table.tsx';
import { unreadReason } from './unread-reason.ts';
import { WebhookDeliveries } from './webhook-deliveries.tsx';
import { WebhookForm } from './webhook-form.tsx';
import type { Webhook } from './webhook-form.tsx';
import { WebhookSettings } from './webhook-settings.tsx';

const FOLDER = ADMIN_PATHS.webhooks;
const REFRESH_MS = 15_000;

export function Webhooks(): ReactElement {
  const { may } = useCapabilities([`${FOLDER}*`]);
  const [dialog, open] = useDialog();
  const [secrets, show] = useShownOnce();
  const create = (): void => open((close) => <WebhookForm show={show} close={close} />);
  const mayCreate = may(`${FOLDER}*`, 'create') && may(`${FOLDER}*`, 'sudo');
  return (
    <>
      <PageHead
        title="Webhooks"
        copies={copiesOf({ path: 'sys/events/webhooks', does: 'list' })}
        action={mayCreate && <NewButton label="New webhook" run={create} />}
      >
        <p>Signed messages to your services when secrets change. They never contain secret values.</p>
      </PageHead>
      {secrets}
      <Permitted path={FOLDER}>
        <WebhookList open={open} show={show} />
      </Permitted>
      {namespace() === '' && <WebhookSettings />}
      {dialog}
    </>
  );
}

const Status = ({
  webhook: { last_error: error, last_delivery: last, waiting, missed },
}: {
  readonly webhook: Webhook;
}): ReactElement => (
  <>
    {error === '' ? (
      last === null ? (
        'No recent delivery'
      ) : (
        `Delivered ${ago(last)}`
      )
    ) : (
      <span className="bad">Failing: {error}</span>
    )}
    {waiting > 0 && <small>{count(waiting, 'event')} queued</small>}
    {missed > 0 && <small>{count(missed, 'event')} dropped: the queue is full</small>}
  </>
);

const columnsOf = (access: Access): readonly Column<Row<Webhook>>[] => [
  {
    title: 'Webhook',
    cell: ({ key, info }) => (
      <>
        {key}
        <small>{info?.url}</small>
        {info && <small>Owner: {info.owner?.client_name ?? 'unknown'}</small>}
      </>
    ),
  },
  { title: 'Event types', isWide: true, cell: ({ info }) => <code>{info?.event_types.join(', ')}</code> },
  { title: 'Status', cell: ({ key, info }) => (info ? <Status webhook={info} /> : unreadReason(access, FOLDER + key)) },
];

/** @throws ApiError, also if the receiver has not accepted the message */
async function sendTest(name: string): Promise<void> {
  const { delivered, error } = await askData('POST sys/events/webhooks/{name}/test', { name });
  if (!delivered) throw new ApiError(400, error);
}

function WebhookList({
  open,
  show,
}: {
  readonly open: Open;
  readonly show: (secret: OneTimeSecret) => void;
}): ReactElement {
  const { query, rows, pager } = usePages<Webhook>({
    queryKey: ['webhooks', 'list'],
    list: (page, signal) => askList('LIST sys/events/webhooks', { ...page, detailed: true }, { signal }),
    refreshMs: () => REFRESH_MS,
  });
  const access = useCapabilities(
    rows.flatMap(({ key }) => ['', '/test', '/deliveries'].map((end) => FOLDER + key + end)),
  );
  const maySudo = (path: string, capability: Capability): boolean =>
    access.may(FOLDER + path, capability) && access.may(FOLDER + path, 'sudo');
  const [chosen, setChosen] = useState('');
  const actions = ({ key, info }: Row<Webhook>): ReactElement => (
    <>
      {maySudo(`${key}/deliveries`, 'read') && (
        <RowAction verb="Deliveries" of={`of ${key}`} run={() => setChosen(key)} />
      )}
      {maySudo(`${key}/test`, 'update') && (
        <ActionButton
          verb="Test"
          of={key}
          act={() => sendTest(key)}
          done={`${key} accepted the test message.`}
          failed={`The test of ${key} failed.`}
        />
      )}
      {maySudo(key, 'read') && maySudo(key, 'update') && (
        <EditAction<Webhook>
          row={{ key, info }}
          read={() => askData('GET sys/events/webhooks/{name}', { name: key })}
          edit={(webhook) => open((close) => <WebhookForm webhook={webhook} show={show} close={close} />)}
        />
      )}
      {maySudo(key, 'delete') && (
        <ActionButton
          verb="Delete"
          of={`the webhook ${key}`}
          label={`Delete ${key}`}
          takesAway
          confirm="It receives no more events. Its signing secret and its queued events are discarded."
          act={() => ask('DELETE sys/events/webhooks/{name}', { name: key })}
          done={`Deleted the webhook ${key}.`}
          failed={UNCHANGED}
          after={() => setChosen('')}
        />
      )}
    </>
  );
  return (
    <>
      <Loaded query={query} path={FOLDER}>
        {() => (
          <Table
            rows={rows}
            keyOf={({ key }) => key}
            columns={columnsOf(access)}
            actions={actions}
            empty="No webhooks yet."
          />
        )}
      </Loaded>
      {pager}
      {rows.some(({ key }) => key === chosen) && <WebhookDeliveries name={chosen} />}
    </>
  );
}
