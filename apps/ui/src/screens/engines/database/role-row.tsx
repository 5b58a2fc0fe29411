import { useCallback, useState } from 'react';
import type { ReactElement } from 'react';
import { ask, askData } from '../../../api/ask.ts';
import { useCapabilities } from '../../../api/capabilities.ts';
import { copiesOf } from '../../../api/copies.ts';
import { useThing } from '../../../engines/use-thing.ts';
import { ActionButton } from '../../../parts/action-button.tsx';
import { Conditions } from '../../../parts/conditions.tsx';
import { CopyAs } from '../../../parts/copy-as.tsx';
import { lasts } from '../../../words/time.ts';
import { Answer } from '../answer.tsx';
import { ObjectLink } from '../settings/object-link.tsx';
import type { Responses } from '@coffer/api-types';

interface RoleRowProps {
  readonly mount: string;
  readonly name: string;
}

type Credential = Responses['GET {database}/creds/{name}'];

/** A name is for everybody who sees the page; the rest lies in wells. */
const OPEN = [{ name: 'username', schema: {}, isRequired: false }];

/** A role, and the user that somebody had made by it. */
export function RoleRow({ mount, name }: RoleRowProps): ReactElement {
  const [path, creds] = [`${mount}roles/${name}`, `${mount}creds/${name}`];
  const { may, requires } = useCapabilities([path, creds]);
  const role = useThing(path, may(path, 'read'), (signal) =>
    askData('GET {database}/roles/{name}', { database: mount, name }, { signal }),
  );
  const [credential, setCredential] = useState<Credential>();
  const close = useCallback(() => setCredential(undefined), []);
  return (
    <>
      <tr>
        <th scope="row">
          <ObjectLink mount={mount} folder="roles/" name={name} mayRead={may(path, 'read')} />{' '}
          <Conditions of={requires(creds, 'read')} />
        </th>
        <td className="wide">{role?.db_name ?? 'unknown'}</td>
        <td className="wide">{!role ? 'unknown' : role.default_ttl > 0 ? lasts(role.default_ttl) : 'mount default'}</td>
        <td className="n">
          {may(creds, 'read') && (
            <ActionButton
              verb="Generate credentials"
              of={`for ${name}`}
              act={async () => setCredential(await ask('GET {database}/creds/{name}', { database: mount, name }))}
              done={`Generated credentials for ${name}.`}
              failed="No credentials were generated."
            />
          )}
        </td>
      </tr>
      {credential && (
        <tr className="below">
          <td colSpan={4}>
            <Answer data={credential.data} fields={OPEN} lease={credential} close={close} />
            <CopyAs forms={copiesOf({ path: creds, does: 'read' })} />
          </td>
        </tr>
      )}
    </>
  );
}
