import { Suspense, lazy } from 'react';
import type { ReactElement } from 'react';
import { readFailure } from '../../api/api-error.ts';
import { useCapabilities } from '../../api/capabilities.ts';
import { say } from '../../parts/said.tsx';
import { FOR_DISPLAY, readValues } from '../../secrets/store.ts';
import type { Place, Values } from '../../secrets/store.ts';
import { useDialog } from '../admin/actions.tsx';
import type { Open } from '../admin/actions.tsx';
import { WRAP_PATH } from '../tools/wrapping.ts';
import { MoveButton } from './move-button.tsx';
import { ShareKeys } from './share-keys.tsx';
import type { Known } from './use-secret.ts';

// It shares a module with the YAML parser, which is large.
const ExportDialog = lazy(async () => ({ default: (await import('./export-dialog.tsx')).ExportDialog }));

interface SecretActionsProps {
  readonly place: Place;
  readonly secret: Known;
  /** Shows a panel below the page's heading. */
  readonly open: Open;
}

/** Share, export and move: the actions on a whole secret. */
export function SecretActions({ place, secret, open }: SecretActionsProps): ReactElement {
  const { may } = useCapabilities([WRAP_PATH]);
  // Not in the panel's place: a link that it shows cannot be shown again.
  const [dialog, openDialog] = useDialog();
  const name = place.path.slice(place.path.lastIndexOf('/') + 1);
  const button = (
    label: string,
    show: Open,
    render: (values: Values, close: () => void) => ReactElement,
  ): ReactElement => {
    const read = (): void =>
      void readValues(place, 0, FOR_DISPLAY).then(
        (values) => show((close) => <Suspense>{render(values, close)}</Suspense>),
        (error: unknown) => say(readFailure(error)),
      );
    return (
      <button type="button" className="button" onClick={read}>
        {label}
      </button>
    );
  };
  return (
    <>
      {secret.mayRead &&
        may(WRAP_PATH, 'update') &&
        button('Share', open, (values, close) => <ShareKeys place={place} names={Object.keys(values)} close={close} />)}
      {secret.mayRead &&
        button('Export', openDialog, (values, close) => <ExportDialog name={name} values={values} close={close} />)}
      {secret.mayDestroyAll && place.mount.type === 'kv' && <MoveButton from={place.mount.path + place.path} />}
      {dialog}
    </>
  );
}
