import { Fragment } from 'react';
import type { ReactElement, ReactNode } from 'react';
import { Link } from '@tanstack/react-router';
import { useCapabilities } from '../../api/capabilities.ts';
import { copiesOf } from '../../api/copies.ts';
import { Breadcrumb } from '../../parts/breadcrumb.tsx';
import { Icon } from '../../parts/icon.tsx';
import { PageHead } from '../../parts/page-head.tsx';
import { entityTitle } from '../../words/entity.ts';
import { moment } from '../../words/time.ts';
import { useAccessTab } from '../access/use-access-tab.tsx';
import { Open } from './dialogs.tsx';
import { pairsOf } from './fields.tsx';
import type { IdentityRecord, Kind, Permitted } from './identity-api.ts';
import { Denied, Status } from './layout.tsx';
import { DeleteRecord, EditRecord } from './record-dialogs.tsx';
import { PLURAL, listPath } from './search-api.ts';

interface RecordPageProps {
  readonly kind: Kind;
  readonly read: Permitted<IdentityRecord | null>;
  readonly summary: ReactNode;
  /** Between "Edit" and "Delete". */
  readonly actions?: ReactNode;
  readonly children: ReactNode;
}

const TITLES = { entity: ['Entity', 'Entities'], group: ['Group', 'Groups'] } as const;

/** What the pages of an entity and of a group have in common. */
export function RecordPage({ kind, read, summary, actions, children }: RecordPageProps): ReactElement {
  const { path, query } = read;
  const record = query.data;
  const { may } = useCapabilities([path, listPath({ kind })]);
  const [one, many] = TITLES[kind];
  const [tabs, showsAccess] = useAccessTab(record && kind === 'entity' ? { name: record.id } : false);
  const buttons = record && (
    <div className="row">
      {may(path, 'update') && (
        <Open text="Edit">
          <EditRecord kind={kind} record={record} />
        </Open>
      )}
      {actions}
      {may(path, 'delete') && record.scim_client_id === undefined && (
        <Open text="Delete" className="button danger">
          <DeleteRecord kind={kind} record={record} />
        </Open>
      )}
    </div>
  );
  return (
    <>
      {may(listPath({ kind }), 'list') && (
        <Breadcrumb>
          <Link to="/identity" search={{ list: PLURAL[kind] }}>
            {many}
          </Link>
          <Icon name="right" />
        </Breadcrumb>
      )}
      <PageHead title={record ? entityTitle(record) : one} action={buttons} copies={copiesOf({ path, does: 'read' })}>
        {record && summary}
      </PageHead>
      {read.isDenied ? <Denied path={path} operation="read" /> : <Status of={read} />}
      {record === null && <p className="read">No {kind} in this namespace has this ID.</p>}
      {tabs}
      {/* It stays mounted, since an MFA enrollment is shown only once. */}
      <div hidden={showsAccess}>
        {record && <Details record={record} />}
        {children}
      </div>
    </>
  );
}

const Details = ({ record }: { readonly record: IdentityRecord }): ReactElement => (
  <dl className="details">
    <dt>ID</dt>
    <dd>
      <code>{record.id}</code>
    </dd>
    <dt>Created</dt>
    <dd>{moment(record.creation_time)}</dd>
    {record.scim_client_id !== undefined && (
      <>
        <dt>Managed by</dt>
        <dd>SCIM client {record.scim_client_id}</dd>
      </>
    )}
    <dt>Assigned policies</dt>
    <dd>{record.policies?.length ? record.policies.join(', ') : 'None'}</dd>
    {pairsOf(record.metadata).map(([key, value]) => (
      <Fragment key={key}>
        <dt>
          <code>metadata.{key}</code>
        </dt>
        <dd>{value}</dd>
      </Fragment>
    ))}
  </dl>
);
