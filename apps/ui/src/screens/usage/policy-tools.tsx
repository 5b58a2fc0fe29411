import type { ReactElement } from 'react';
import { useQueryClient } from '@tanstack/react-query';
import { readPolicy } from '../../policies/policy-api.ts';
import type { Policy } from '../../policies/policy-api.ts';
import { PolicyHistory } from './policy-history.tsx';
import { PolicyReplay, PolicyUsage } from './policy-usage.tsx';

interface PolicyToolsProps {
  readonly saved: Policy;
  /** What the editor holds. */
  readonly text: string;
  /** Undefined if the session may not write the policy. */
  readonly edit: ((text: string) => void) | undefined;
  readonly setSaved: (policy: Policy) => void;
}

/** History and usage reports, above the editor. */
export function PolicyTools({ saved, text, edit, setSaved }: PolicyToolsProps): ReactElement {
  const { name, version } = saved;
  const queries = useQueryClient();
  const reload = async (): Promise<void> => {
    const policy = await readPolicy(name);
    setSaved(policy);
    edit?.(policy.policy);
    await queries.invalidateQueries({ queryKey: ['policies'] });
  };
  return (
    <div className="row policy-tools">
      <PolicyHistory name={name} version={version} saved={saved.policy} reload={edit && reload} />
      {version !== -1 && <PolicyUsage name={name} edit={edit} />}
      {version !== -1 && text !== saved.policy && <PolicyReplay name={name} policy={text} />}
    </div>
  );
}
