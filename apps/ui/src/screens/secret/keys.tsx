import type { ReactElement } from 'react';
import { Link } from '@tanstack/react-router';
import { textOf } from '@coffer/secret-files';
import { ApiError, readFailure } from '../../api/api-error.ts';
import { say } from '../../parts/said.tsx';
import { Well } from '../../parts/well.tsx';
import { FOR_DISPLAY, dataPath, readValues } from '../../secrets/store.ts';
import type { Place } from '../../secrets/store.ts';
import type { Known } from './use-secret.ts';

/** Reads a secret, keeps the one value that was asked for, and lets the others go. @throws ApiError */
export async function readValue(place: Place, name: string, version = 0): Promise<string> {
  const values = await readValues(place, version, FOR_DISPLAY);
  if (!Object.hasOwn(values, name)) throw new ApiError(404, 'This key no longer exists');
  return textOf(values[name]);
}

interface KeysProps {
  readonly place: Place;
  readonly secret: Known;
  /** The newest version was deleted. */
  readonly isGone: boolean;
  /** Undefined: they are not known yet. */
  readonly names: readonly string[] | undefined;
  /** Learns them by reading the secret. */
  readonly learn: () => Promise<unknown>;
}

/** The names in a secret, each with a well for its value. */
export function Keys({ place, secret, isGone, names, learn }: KeysProps): ReactElement {
  if (isGone)
    return (
      <div className="frame">
        <p className="title">The latest version was deleted</p>
        {secret.metadata && <p>Earlier versions that are still kept are listed below.</p>}
      </div>
    );
  if (secret.metadata?.current_version === 0)
    return <p className="read">This secret has metadata, but no version yet.</p>;
  if (!secret.mayRead)
    return (
      <div className="frame">
        <p className="title">You do not have permission to read the values</p>
        {names && names.length > 0 && <p>Its keys are {names.join(', ')}.</p>}
        <Link className="button" to="/why" search={{ path: dataPath(place), operation: 'read' }}>
          See the rules
        </Link>
      </div>
    );
  if (!names)
    return (
      <div className="frame">
        <p className="title">
          {secret.readNeeds ? `Reading this secret needs ${secret.readNeeds}` : 'The keys could not be read'}
        </p>
        <button
          type="button"
          className="button"
          onClick={() => void learn().catch((error: unknown) => say(readFailure(error)))}
        >
          Show the keys
        </button>
      </div>
    );
  return (
    <table className="keys">
      <thead>
        <tr>
          <th>Key</th>
          <th>Value</th>
        </tr>
      </thead>
      <tbody>
        {names.map((name) => (
          <tr key={name}>
            <th scope="row">{name}</th>
            <td>
              <Well label={name} read={() => readValue(place, name)} />
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}
