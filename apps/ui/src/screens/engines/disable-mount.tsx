import type { ReactElement } from 'react';
import { useMounts } from '../../api/mounts.ts';
import { disableMount } from '../../engines/mounting.ts';
import type { AnyMount } from '../../engines/use-api-document.ts';
import { Dependents } from '../../parts/dependents.tsx';
import { Question } from '../../parts/question.tsx';
import { useListed } from '../../secrets/use-listed.ts';
import { count } from '../../words/time.ts';

interface DisableMountProps {
  readonly mount: AnyMount;
  readonly close: () => void;
}

/** Says what goes with an engine or a login, and ends it. */
export function DisableMount({ mount: { path, type }, close }: DisableMountProps): ReactElement {
  return (
    <Question
      title={`Disable ${path}?`}
      action="Disable"
      takesAway
      act={() => disableMount(path)}
      done={`Disabled ${path}.`}
      close={close}
    >
      {type === 'kv' ? (
        <Stored path={path} />
      ) : path.startsWith('auth/') ? (
        <p>Its users, roles and configuration are destroyed. All tokens that it issued are revoked.</p>
      ) : (
        <p>Its keys, roles and configuration are destroyed. All credentials that it issued are revoked.</p>
      )}
      <p>This takes effect immediately. Only restoring a snapshot can undo it.</p>
      <Dependents path={`sys/${path.startsWith('auth/') ? '' : 'mounts/'}${path}`} />
    </Question>
  );
}

/** How many secrets a store has, as far as the session may list them. */
function Stored({ path }: { readonly path: string }): ReactElement {
  const { data: mounts = [] } = useMounts();
  const { listed, isPending, isPartial, error } = useListed(mounts.find((mount) => mount.path === path));
  const isCounted = !isPending && !isPartial && error === null && listed.length > 0;
  return (
    <p>
      All secrets in it are destroyed, with all their versions
      {isCounted && `: ${count(listed.length, 'secret')} that you may list`}.
    </p>
  );
}
