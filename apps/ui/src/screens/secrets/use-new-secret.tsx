import { useState } from 'react';
import type { ReactElement } from 'react';
import { useNavigate } from '@tanstack/react-router';
import { isValidPath } from '@coffer/secret-files';
import { useCapabilities } from '../../api/capabilities.ts';
import { keepsVersions } from '../../api/mounts.ts';
import type { Mount } from '../../api/mounts.ts';
import { useSettled } from '../../parts/use-settled.ts';
import { dataPath, makeSecret } from '../../secrets/store.ts';
import type { Values } from '../../secrets/store.ts';
import { pathOf, trimPath } from '../admin/form-values.ts';

export interface NewSecretProps {
  readonly store: Mount;
  /** As far as it is known. */
  readonly path: string;
  readonly close: () => void;
}

interface NewSecretForm {
  readonly pathField: ReactElement;
  readonly hasPath: boolean;
  /** Within the mount, once typing pauses. */
  readonly settledPath: string;
  /** Writes the secret unless one exists, and opens its page. @throws ApiError */
  readonly create: (values: Values) => Promise<void>;
  /** The message of success. */
  readonly done: string;
}

/** What the dialogs that create a secret have in common. */
export function useNewSecret(store: Mount, initialPath: string): NewSecretForm {
  const navigate = useNavigate();
  const [path, setPath] = useState(initialPath);
  const label = `Path in ${store.path}`;
  const typed = trimPath(path);
  // An invalid path gets its error when the form is sent.
  const settled = useSettled(isValidPath(typed) ? typed : '');
  const apiPath = dataPath({ mount: store, path: settled });
  const { may, known } = useCapabilities(settled === '' ? [] : [apiPath]);
  const isDenied = settled !== '' && known && !may(apiPath, 'create', 'update');
  return {
    hasPath: typed !== '' && !isDenied,
    settledPath: settled,
    create: async (values) => {
      const place = { mount: store, path: pathOf(label, path) };
      await makeSecret(place, JSON.stringify(values));
      await navigate({ to: '/secret/$', params: { _splat: store.path + place.path } });
    },
    done: `Created the secret${keepsVersions(store) ? ', as version 1' : ''}.`,
    pathField: (
      <>
        <label className="field">
          {label}
          <input
            className="mono"
            required
            autoFocus
            autoComplete="off"
            spellCheck={false}
            placeholder="shop/stripe"
            value={path}
            onChange={(event) => setPath(event.target.value)}
          />
        </label>
        {isDenied && <p className="refused">Your policies do not allow writing to this path.</p>}
      </>
    ),
  };
}
