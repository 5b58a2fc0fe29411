import { useState } from 'react';
import type { ReactElement } from 'react';
import { ask, askData } from '../../../api/ask.ts';
import { useCapabilities } from '../../../api/capabilities.ts';
import { useThing } from '../../../engines/use-thing.ts';
import { Question } from '../../../parts/question.tsx';
import { say } from '../../../parts/said.tsx';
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
  const [isRotating, setRotating] = useState(false);
  const change = async (): Promise<void> => {
    await ask('POST {database}/rotate-root/{name}', { database: mount, name });
    say(`Rotated the password of ${name}.`);
  };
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
              <button
                type="button"
                className="link"
                aria-label={`Rotate root password, ${name}`}
                onClick={() => setRotating(true)}
              >
                Rotate root password
              </button>
            )}
            {may(check, 'update') && <TryService path={check} name={name} found={setFinding} />}
          </span>
        </td>
      </tr>
      <FoundRow finding={finding} columns={4} />
      {isRotating && (
        <tr className="below">
          <td colSpan={4}>
            <Question
              title={`Rotate the password of ${name}?`}
              action="Rotate"
              takesAway
              act={change}
              close={() => setRotating(false)}
            >
              <p>
                Only this engine will know the new password. Any other client that uses this database user loses access.
              </p>
            </Question>
          </td>
        </tr>
      )}
    </>
  );
}
