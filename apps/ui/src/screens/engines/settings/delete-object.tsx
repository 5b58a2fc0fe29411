import type { ReactElement } from 'react';
import type { ObjectKind } from '../../../engines/layouts/object-kind.ts';
import { send } from '../../../engines/stored-object.ts';
import { ActionButton } from '../../../parts/action-button.tsx';
import { UNCHANGED } from '../../../parts/action.ts';
import { Dependents } from '../../../parts/dependents.tsx';

interface DeleteObjectProps {
  readonly mount: string;
  readonly kind: ObjectKind;
  readonly name: string;
  readonly className: string;
  readonly deleted?: () => void;
}

/** Deletes an object of a list, after a confirmation. */
export function DeleteObject({ mount, kind, name, className, deleted }: DeleteObjectProps): ReactElement {
  const path = mount + kind.path + name;
  const subject = `${kind.noun} ${name}`;
  const remove = async (): Promise<void> => {
    await send('DELETE', path);
    deleted?.();
  };
  return (
    <ActionButton
      verb="Delete"
      of={`the ${subject}`}
      label={`Delete ${subject}`}
      className={className}
      takesAway
      act={remove}
      done={`Deleted the ${subject}.`}
      failed={UNCHANGED}
      confirm={
        <>
          <p>Clients that depend on it lose access. This cannot be undone.</p>
          <Dependents path={path} />
        </>
      }
    />
  );
}
