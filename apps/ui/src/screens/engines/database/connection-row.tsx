import { useState } from 'react';
import type { ReactElement } from 'react';
import { ask, askData } from '../../../api/ask.ts';
import { useCapabilities } from '../../../api/capabilities.ts';
import { useThing } from '../../../engines/use-thing.ts';
import { ActionButton } from '../../../parts/action-button.tsx';
import { FoundRow, TryService } from '../try-service.tsx';
import type { Finding } from '../try-service.tsx';
import { ObjectLink } from '../settings/object-link.tsx';

interface ConnectionRowProps {
  readonly mount: string;
  readonly name: string;
}

/** A database: whether it answers, and the password of the user who makes the others. */
export function ConnectionRow({ mount, name }: ConnectionRowProps): ReactElement {
  const path = `${mount}config/${name}`;
  const check = `${mount}check/${name}`;
  const rotate = `${mount}rotate-root/${name}`;
  const { may } = useCapabilities([path, check, rotate]);
  const connection = useThing(path, may(path, 'read'), (signal) =>
    askData('GET {database}/config/{name}', { database: mount, name }, { signal }),
  );
  const [finding, setFinding] = useState<Finding>();
  return (
    <>
      <tr>
        <th scope="row">
          <ObjectLink mount={mount} folder="config/" name={name} mayRead={may(path, 'read')} />
        </th>
        <td className="wide">{connection?.plugin_name.replace('-database-plugin', '')}</td>
        <td className="wide">{connection?.connection_details.username}</td>
        <td className="n">
          <span className="row">
            {may(rotate, 'update') && connection?.connection_details.username && (
              <ActionButton
                verb="Rotate root password"
                of={`the password of ${name}`}
                label={`Rotate root password, ${name}`}
                className="link"
                takesAway
                confirmVerb="Rotate"
                confirm="Only this engine will know the new password. Other clients of this database user lose access."
                act={() => ask('POST {database}/rotate-root/{name}', { database: mount, name })}
                done={`Rotated the password of ${name}.`}
                failed="Not rotated."
              />
            )}
            {may(check, 'update') && <TryService path={check} name={name} found={setFinding} />}
          </span>
        </td>
      </tr>
      <FoundRow finding={finding} columns={4} />
    </>
  );
}
