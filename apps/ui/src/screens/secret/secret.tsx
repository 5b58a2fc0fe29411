import { useEffect } from 'react';
import type { ReactElement } from 'react';
import { Navigate, useParams } from '@tanstack/react-router';
import { mountOf, useMounts } from '../../api/mounts.ts';
import { PageHead } from '../../parts/page-head.tsx';
import { Wait } from '../../parts/wait.tsx';
import { rememberStore } from '../../secrets/use-open-store.ts';
import { OneSecret } from './one-secret.tsx';
import './secret.css';

/** `/secret/MOUNT/PATH`. */
export function Secret(): ReactElement {
  const { _splat: whole = '' } = useParams({ strict: false });
  const { data: mounts, isPending } = useMounts();
  const mount = mountOf(mounts ?? [], whole);
  useEffect(() => {
    if (mount?.type === 'kv') rememberStore(mount.path);
  }, [mount]);
  if (isPending) return <Wait />;
  if (!mount)
    return (
      <>
        <PageHead title={whole} />
        <p className="read">There is no KV mount at this path that you have access to.</p>
      </>
    );
  // Vault's URLs have the same form for the objects of all engines.
  if (!['kv', 'cubbyhole'].includes(mount.type))
    return <Navigate to="/engine/$" params={{ _splat: mount.path }} replace />;
  return <OneSecret key={whole} place={{ mount, path: whole.slice(mount.path.length) }} />;
}
