import type { ReactElement } from 'react';
import { useQuery } from '@tanstack/react-query';
import { ApiError } from '../../../api/api-error.ts';
import { ask, askText } from '../../../api/ask.ts';
import { useCapabilities } from '../../../api/capabilities.ts';
import { ActForm } from '../../../parts/act-form.tsx';
import { CopyAs } from '../../../parts/copy-as.tsx';
import { Failure } from '../../../parts/failure.tsx';
import { trustIn } from '../../../ssh/trust.ts';

/** Null: there is no key yet. */
async function readKey(ssh: string, signal: AbortSignal): Promise<string | null> {
  try {
    return (await askText('GET {ssh}/public_key', { ssh }, { signal })).trim();
  } catch (error) {
    if (error instanceof ApiError && [400, 404].includes(error.status)) return null;
    throw error;
  }
}

/** How hosts come to trust the key that signs here, and users those that it certifies. */
export function Authority({ mount }: { readonly mount: string }): ReactElement {
  const [path, config] = [`${mount}public_key`, `${mount}config/ca`];
  const { may } = useCapabilities([config]);
  const { data, error, refetch } = useQuery({
    queryKey: ['ssh-authority', path],
    queryFn: ({ signal }) => readKey(mount, signal),
  });
  const make = (): Promise<unknown> => ask('POST {ssh}/config/ca', { ssh: mount, key_type: 'ed25519' });
  return (
    <section>
      <h2>Trust the CA</h2>
      {error && <Failure error={error} path={path} retry={refetch} />}
      {data === null && (
        <>
          <p className="read">There is no CA key yet.</p>
          {may(config, 'create', 'update') && (
            <ActForm action="Generate CA key" act={make} done="Generated the CA key." />
          )}
        </>
      )}
      {data && (
        <>
          <p className="read">
            Run these commands once on each host, as root. The host then accepts certificates signed by this CA.
          </p>
          <CopyAs forms={trustIn(data)} />
        </>
      )}
    </section>
  );
}
