import type { ReactElement } from 'react';
import { Link, Navigate, useSearch } from '@tanstack/react-router';
import { askList } from '../../api/ask.ts';
import { useCapabilities } from '../../api/capabilities.ts';
import type { Access } from '../../api/capabilities.ts';
import { copiesOf } from '../../api/copies.ts';
import { mountOf, useMounts } from '../../api/mounts.ts';
import { PageHead } from '../../parts/page-head.tsx';
import { Wait } from '../../parts/wait.tsx';
import { Loaded, Permitted } from '../admin/loaded.tsx';
import { usePages } from '../admin/pages.tsx';
import type { Row } from '../admin/pages.tsx';
import { useShownOnce } from '../admin/shown-once.tsx';
import { Table } from '../admin/table.tsx';
import type { Column } from '../admin/table.tsx';
import { unreadReason } from '../admin/unread-reason.ts';
import { ROTATION_PATHS } from './paths.ts';
import { REFRESH_MS } from './rotation-api.ts';
import type { Rotation } from './rotation-api.ts';
import { RotationPanel } from './rotation-panel.tsx';
import { Status } from './rotation-status.tsx';
import { formerStatusLabel, needsAttention, nextRotationText, ownerName, usersText } from './rotation-text.ts';

const FOLDER = ROTATION_PATHS.rotations;

/** `/rotations`, and with `?path=` one of them. */
export function Rotations(): ReactElement {
  const { path } = useSearch({ from: '/rotations' });
  if (path) return <OneRotation key={path} path={path} />;
  return (
    <>
      <PageHead title="Secret rotations" copies={copiesOf({ path: FOLDER, does: 'list' })}>
        <p>KV secrets whose values are replaced on a schedule. To add one, open the secret's "Rotation" tab.</p>
      </PageHead>
      <Permitted path={FOLDER}>
        <RotationList />
      </Permitted>
    </>
  );
}

/** Leads to the secret's tab. Whoever runs rotations may not see the mount, and then gets the rotation here. */
function OneRotation({ path }: { readonly path: string }): ReactElement {
  const { data: mounts = [], isPending } = useMounts();
  const [signingSecret, show] = useShownOnce();
  if (isPending) return <Wait />;
  if (mountOf(mounts, path)?.type === 'kv')
    return <Navigate to="/secret/$" params={{ _splat: path }} hash="rotation" replace />;
  return (
    <>
      <PageHead title={`Rotation of ${path}`} />
      {signingSecret}
      <RotationPanel secret={{ path }} show={show} />
    </>
  );
}

/** Says what the conditions about former values have found in a rotation. */
function warningsOf(rotation: Rotation): readonly string[] {
  const warnings = rotation.former_values
    .filter(needsAttention)
    .map((former) => `Former value: ${formerStatusLabel(former).toLowerCase()}. ${usersText(former)}`);
  if (rotation.current_id !== null && !rotation.holds_current_values) warnings.push('The secret has other values.');
  return [...new Set(warnings)];
}

const StatusCell = ({ rotation }: { readonly rotation: Rotation }): ReactElement => (
  <>
    <Status rotation={rotation} />
    {warningsOf(rotation).map((warning) => (
      <div key={warning} className="rotation-note warn">
        {warning}
      </div>
    ))}
  </>
);

const columnsOf = (access: Access): readonly Column<Row<Rotation>>[] => [
  {
    title: 'Secret',
    cell: ({ key, info }) => (
      <>
        <Link to="/rotations" search={{ path: key }}>
          {key}
        </Link>
        {info && <small>Owner: {ownerName(info)}</small>}
      </>
    ),
  },
  {
    title: 'Status',
    cell: ({ key, info }) => (info ? <StatusCell rotation={info} /> : unreadReason(access, FOLDER + key)),
  },
  { title: 'Keys', isWide: true, cell: ({ info }) => <code>{info?.keys.join(', ')}</code> },
  { title: 'Next rotation', isWide: true, cell: ({ info }) => info && nextRotationText(info) },
];

function RotationList(): ReactElement {
  const { query, rows, pager } = usePages<Rotation>({
    queryKey: ['rotations', 'list'],
    list: (page, signal) => askList('LIST sys/secrets/rotations', { ...page, detailed: true }, { signal }),
    refreshMs: () => REFRESH_MS,
  });
  const unread = rows.filter(({ info }) => !info);
  const access = useCapabilities(unread.map(({ key }) => FOLDER + key));
  return (
    <>
      <Loaded query={query} path={FOLDER}>
        {() => (
          <Table
            rows={rows}
            keyOf={({ key }) => key}
            columns={columnsOf(access)}
            empty="No secret of this namespace has a rotation."
          />
        )}
      </Loaded>
      {pager}
    </>
  );
}
