import type { ReactElement } from 'react';
import { useQuery } from '@tanstack/react-query';
import { Failure } from '../../parts/failure.tsx';
import { Needs } from '../../parts/needs.tsx';
import { Wait } from '../../parts/wait.tsx';
import { useDialog } from '../admin/actions.tsx';
import type { OneTimeSecret } from '../admin/shown-once.tsx';
import { ROTATION_PATHS } from './paths.ts';
import { Dismiss, RevokeFormerValues, RotateNow, TakeOver, Unset } from './rotation-actions.tsx';
import { REFRESH_MS, readRotation, useRotationAccess } from './rotation-api.ts';
import type { RotatedSecret, Rotation, RotationAccess } from './rotation-api.ts';
import { RotationForm } from './rotation-form.tsx';
import { RotationStatus } from './rotation-status.tsx';
import './rotation.css';

interface RotationPanelProps {
  readonly secret: RotatedSecret;
  /** Shows a generated signing secret. */
  readonly show: (secret: OneTimeSecret) => void;
}

/** A secret's rotation, with all that the token may do to it. */
export function RotationPanel({ secret, show }: RotationPanelProps): ReactElement {
  const { path } = secret;
  const apiPath = ROTATION_PATHS.rotations + path;
  const { access, isKnown, error } = useRotationAccess(secret);
  const query = useQuery({
    queryKey: ['rotations', 'one', path],
    // A query's data cannot be undefined.
    queryFn: async ({ signal }) => (await readRotation(path, { signal })) ?? null,
    enabled: access.mayRead,
    refetchInterval: ({ state }) => Boolean(state.data) && !state.error && REFRESH_MS,
  });
  const [dialog, open] = useDialog();
  if (error) return <Failure error={error} path="sys/capabilities-self" operation="update" />;
  if (!isKnown) return <Wait />;
  const rotation = query.data;
  const edit = (): void =>
    open((close) => (
      <RotationForm
        secret={secret}
        rotation={rotation ?? undefined}
        mayRead={access.mayRead}
        show={show}
        close={close}
      />
    ));
  return (
    <section aria-label="Rotation">
      {!access.mayRead && <Needs what="The status of the rotation" capability="read" path={apiPath} />}
      {query.error && <Failure error={query.error} path={apiPath} retry={query.refetch} />}
      {query.isLoading && <Wait />}
      {rotation === null && (
        <p className="read">
          This secret has no rotation. With one, your endpoint replaces values such as API keys on a schedule.
        </p>
      )}
      {!query.isLoading && <Actions path={path} rotation={rotation} access={access} edit={edit} />}
      {rotation && <RotationStatus rotation={rotation} />}
      {dialog}
    </section>
  );
}

interface ActionsProps {
  readonly path: string;
  /** Null if there is none, and undefined if that is unknown. */
  readonly rotation: Rotation | null | undefined;
  readonly access: RotationAccess;
  readonly edit: () => void;
}

/** A token that may read the rotation edits it only once it has read it. */
function maySet({ mayRead, mayCreate, mayUpdate }: RotationAccess, rotation: ActionsProps['rotation']): boolean {
  if (rotation === undefined) return !mayRead && (mayCreate || mayUpdate);
  return rotation === null ? mayCreate : mayUpdate;
}

function Actions({ path, rotation, access, edit }: ActionsProps): ReactElement {
  const mayExist = rotation !== null;
  const mayBeSet = mayExist && rotation?.status !== 'unset';
  const subject = { path, rotation: rotation ?? undefined };
  return (
    <div className="row rotation-actions" role="group" aria-label="Rotation actions">
      {mayBeSet && access.mayRotate && <RotateNow {...subject} />}
      {maySet(access, rotation) && (
        <button type="button" className="button" onClick={edit}>
          {rotation && mayBeSet ? 'Edit rotation' : 'Set rotation'}
        </button>
      )}
      {mayExist && access.mayRevoke && <RevokeFormerValues {...subject} />}
      {mayExist && access.mayDismiss && <Dismiss {...subject} />}
      {rotation && mayBeSet && access.mayUpdate && <TakeOver path={path} rotation={rotation} />}
      {mayBeSet && access.mayUnset && <Unset path={path} />}
    </div>
  );
}
