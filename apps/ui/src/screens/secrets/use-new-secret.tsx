import { useState } from 'react';
import type { ReactElement } from 'react';
import { useQueryClient } from '@tanstack/react-query';
import { useNavigate } from '@tanstack/react-router';
import { useCapabilities } from '../../api/capabilities.ts';
import { keepsVersions } from '../../api/mounts.ts';
import type { Mount } from '../../api/mounts.ts';
import { say } from '../../parts/said.tsx';
import { useSettled } from '../../parts/use-settled.ts';
import { dataPath, forgetSecret, makeSecret } from '../../secrets/store.ts';
import type { Values } from '../../secrets/store.ts';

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
}

/** What the dialogs that create a secret have in common. */
export function useNewSecret(store: Mount, initialPath: string): NewSecretForm {
  const queries = useQueryClient();
  const navigate = useNavigate();
  const [path, setPath] = useState(initialPath);
  const place = { mount: store, path: path.replaceAll(/^\/+|\/+$/g, '') };
  const settled = useSettled(place.path);
  const apiPath = dataPath({ ...place, path: settled });
  const { may, known } = useCapabilities(settled === '' ? [] : [apiPath]);
  const isDenied = settled !== '' && known && !may(apiPath, 'create', 'update');
  return {
    hasPath: place.path !== '' && !isDenied,
    settledPath: settled,
    create: async (values) => {
      await makeSecret(place, JSON.stringify(values));
      say(`Created the secret${keepsVersions(store) ? ', as version 1' : ''}.`);
      await forgetSecret(queries, place);
      await navigate({ to: '/secret/$', params: { _splat: store.path + place.path } });
    },
    pathField: (
      <>
        <label className="field">
          Path in {store.path}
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
