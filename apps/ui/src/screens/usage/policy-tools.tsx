import type { ReactElement } from 'react';
import { leaveDrafts } from '../../editor/drafts.ts';
import type { Policy } from '../../policies/policy-api.ts';
import { PolicyHistory } from './policy-history.tsx';
import { PolicyReplay, PolicyUsage } from './policy-usage.tsx';

interface PolicyToolsProps {
  readonly saved: Policy;
  /** What the editor holds. */
  readonly text: string;
  /** Undefined if the session may not write the policy. */
  readonly edit: ((text: string) => void) | undefined;
  /** Drops the draft, so that the editor shows what is stored. */
  readonly discard: () => void;
}

/** History and usage reports, above the editor. */
export function PolicyTools({ saved, text, edit, discard }: PolicyToolsProps): ReactElement {
  const { name, version } = saved;
  const replace = edit && ((next: string): void => leaveDrafts(() => edit(next)));
  return (
    <div className="row policy-tools">
      <PolicyHistory name={name} version={version} saved={saved.policy} rolledBack={edit && discard} />
      {version !== -1 && <PolicyUsage name={name} edit={replace} />}
      {version !== -1 && text !== saved.policy && <PolicyReplay name={name} policy={text} />}
    </div>
  );
}
