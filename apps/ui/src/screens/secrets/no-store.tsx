import { Suspense, lazy, useState } from 'react';
import type { ReactElement } from 'react';
import { useCapabilities } from '../../api/capabilities.ts';
import { commandOf } from '../../api/copies.ts';
import { PageHead } from '../../parts/page-head.tsx';

const EnableMount = lazy(async () => ({ default: (await import('../engines/enable-mount.tsx')).EnableMount }));

const FIRST_STORE = { type: 'kv', path: 'secret' };
const MOUNTING = `sys/mounts/${FIRST_STORE.path}`;

/** In place of the secrets, where the token sees no KV mount. */
export function NoStore(): ReactElement {
  const { may } = useCapabilities([MOUNTING]);
  const [isEnabling, setEnabling] = useState(false);
  return (
    <>
      <PageHead title="Secrets" />
      <div className="frame">
        <p className="title">There is no KV mount that you have access to</p>
        {may(MOUNTING, 'create', 'update') ? (
          <p>
            <button type="button" className="button primary" onClick={() => setEnabling(true)}>
              Enable a KV engine
            </button>
          </p>
        ) : (
          <>
            <p>A user who may enable secrets engines can create one with the CLI:</p>
            <pre className="snippet">{commandOf('secrets enable', ['-path=secret'], 'kv-v2')}</pre>
          </>
        )}
      </div>
      <Suspense>
        {isEnabling && (
          <EnableMount kind="secret" types={['kv']} initial={FIRST_STORE} close={() => setEnabling(false)} />
        )}
      </Suspense>
    </>
  );
}
