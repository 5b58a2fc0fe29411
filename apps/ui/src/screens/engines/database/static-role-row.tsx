import { useState } from 'react';
import type { ReactElement } from 'react';
import { useQueryClient } from '@tanstack/react-query';
import { ask, askData } from '../../../api/ask.ts';
import { useCapabilities } from '../../../api/capabilities.ts';
import { useThing } from '../../../engines/use-thing.ts';
import { Question } from '../../../parts/question.tsx';
import { say } from '../../../parts/said.tsx';
import { Well } from '../../../parts/well.tsx';
import { nextChange } from './next-change.ts';
import { ObjectLink } from '../settings/object-link.tsx';

interface StaticRoleRowProps {
  readonly mount: string;
  readonly name: string;
}

/** A user who was there before: the password is shown, and changed before its time. */
export function StaticRoleRow({ mount, name }: StaticRoleRowProps): ReactElement {
  const queries = useQueryClient();
  const path = `${mount}static-roles/${name}`;
  const creds = `${mount}static-creds/${name}`;
  const rotate = `${mount}rotate-role/${name}`;
  const { may } = useCapabilities([path, creds, rotate]);
  const role = useThing(path, may(path, 'read'), (signal) =>
    askData('GET {database}/static-roles/{name}', { database: mount, name }, { signal }),
  );
  const [isRotating, setRotating] = useState(false);
  const read = async (): Promise<string> =>
    (await askData('GET {database}/static-creds/{name}', { database: mount, name })).password;
  const change = async (): Promise<void> => {
    await ask('POST {database}/rotate-role/{name}', { database: mount, name });
    say(`Rotated the password of ${name}.`);
    await queries.invalidateQueries({ queryKey: ['thing', path] });
  };
  return (
    <tr>
      <th scope="row">
        <ObjectLink mount={mount} folder="static-roles/" name={name} mayRead={may(path, 'read')} />
      </th>
      <td>{may(creds, 'read') && <Well label={`the password of ${name}`} read={read} />}</td>
      <td className="wide">{role?.username}</td>
      <td className="wide">{role && nextChange(role)}</td>
      <td className="n">
        {may(rotate, 'update') && (
          <button type="button" className="link" aria-label={`Rotate now, ${name}`} onClick={() => setRotating(true)}>
            Rotate now
          </button>
        )}
        {isRotating && (
          <Question
            title={`Rotate the password of ${name}?`}
            action="Rotate"
            act={change}
            close={() => setRotating(false)}
          >
            <p>The current password stops working immediately. Applications must read the new one.</p>
          </Question>
        )}
      </td>
    </tr>
  );
}
