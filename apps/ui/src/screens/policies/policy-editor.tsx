import { useState } from 'react';
import type { ReactElement } from 'react';
import { useNavigate } from '@tanstack/react-router';
import { ApiError } from '../../api/api-error.ts';
import { useCapabilities, useMayTry } from '../../api/capabilities.ts';
import { useDraftGuard } from '../../editor/drafts.ts';
import { ActionButton } from '../../parts/action-button.tsx';
import { UNCHANGED } from '../../parts/action.ts';
import { CopyAs } from '../../parts/copy-as.tsx';
import { Failure } from '../../parts/failure.tsx';
import { FormFailure } from '../../parts/form-failure.tsx';
import { Needs } from '../../parts/needs.tsx';
import { Wait } from '../../parts/wait.tsx';
import { copiesOfPolicy } from '../../policies/copies-of-policy.ts';
import { Dependents } from '../../parts/dependents.tsx';
import { deletePolicy, policyPath, usePolicy } from '../../policies/policy-api.ts';
import type { Policy } from '../../policies/policy-api.ts';
import { exists, missingPolicy } from '../../policies/policy-draft.ts';
import type { PolicyDraft } from '../../policies/policy-draft.ts';
import { PolicyTools } from '../usage/policy-tools.tsx';
import { Impact } from './impact.tsx';
import { IncomingChange } from './incoming-change.tsx';
import { PolicyText } from './policy-text.tsx';
import { RuleTable } from './rule-table.tsx';
import { NAME_LABEL, usePolicySave } from './use-policy-save.ts';
import type { SetDraft } from './use-policy-save.ts';

const BUILT_IN: ReadonlySet<string> = new Set(['root', 'response-wrapping', 'control-group']);

interface PolicyEditorProps {
  /** '': the person gives it one. */
  readonly name: string;
  /** There is none of this name yet. */
  readonly isNew: boolean;
}

export function PolicyEditor({ name, isNew }: PolicyEditorProps): ReactElement {
  const mayRead = useMayTry(policyPath(name), 'read');
  const { data, error, isPending } = usePolicy(name, !isNew && mayRead === true);
  // It is kept here, so that no failed or repeated read takes it away.
  const [draft, setDraft] = useState<PolicyDraft>();
  const isMissing = (isNew && !data) || (error instanceof ApiError && error.status === 404);
  const stored = isMissing ? missingPolicy(name) : data;
  const shown = draft ?? (stored && { base: stored, text: stored.policy });
  if (shown) return <Writing draft={shown} setDraft={setDraft} />;
  if (mayRead === false)
    return (
      <div>
        <h2>{name}</h2>
        <Needs what="Seeing its rules" capability="read" path={policyPath(name)} />
      </div>
    );
  return isPending ? <Wait /> : <Failure error={error} path={policyPath(name)} />;
}

/** The text, the same as a table, and who would gain and lose by it. */
function Writing({ draft, setDraft }: { readonly draft: PolicyDraft; readonly setDraft: SetDraft }): ReactElement {
  const { base, text } = draft;
  const [typedName, setTypedName] = useState('');
  const isNamed = base.name !== '';
  const name = isNamed ? base.name : typedName.trim().toLowerCase();
  const path = policyPath(isNamed ? name : '*');
  const { may } = useCapabilities([path]);
  const mayWrite = may(path, 'update', 'create') && !BUILT_IN.has(base.name);
  const isChanged = text !== base.policy;
  const release = useDraftGuard(isChanged);
  const { save, isBusy, failure, reset } = usePolicySave(name, draft, setDraft, release);
  // Without changes, the editor follows what is stored.
  const type = (next: string): void =>
    setDraft(next === base.policy && draft.original === undefined && !isBusy ? undefined : { ...draft, text: next });
  const edit = mayWrite ? type : undefined;
  const discard = (): void => {
    release();
    reset();
    setDraft(undefined);
  };
  return (
    <>
      <div data-form>
        {isNamed ? <h2>{name}</h2> : <NameInput value={typedName} type={setTypedName} />}
        {isNamed && !exists(base) && (
          <p className="read warn">
            This policy does not exist, so it grants nothing.
            {mayWrite && ' Add a rule and save to create it.'}
          </p>
        )}
        {isNamed && !BUILT_IN.has(name) && <PolicyTools saved={base} text={text} edit={edit} discard={discard} />}
        <RuleTable text={text} change={edit} />
        <PolicyText name={name} text={text} saved={base.policy} change={edit} />
        <IncomingChange draft={draft} />
        {mayWrite && (
          <div className="row write-foot">
            <button
              type="button"
              className="button primary"
              disabled={isBusy || !isChanged || name === ''}
              onClick={save}
            >
              Save policy
            </button>
            <button
              type="button"
              className="button"
              disabled={!isChanged && draft.original === undefined}
              onClick={discard}
            >
              Discard changes
            </button>
            {may(path, 'delete') && exists(base) && name !== 'default' && (
              <DeletePolicy policy={base} deleted={discard} />
            )}
          </div>
        )}
        <FormFailure {...failure} />
      </div>
      <Impact name={name} text={text} saved={base.policy} isChanged={isChanged && mayWrite} />
      {exists(base) && <CopyAs forms={copiesOfPolicy(base)} />}
    </>
  );
}

function DeletePolicy({ policy, deleted }: { readonly policy: Policy; readonly deleted: () => void }): ReactElement {
  const { name } = policy;
  const navigate = useNavigate();
  const remove = async (): Promise<void> => {
    await deletePolicy(policy);
    deleted();
    await navigate({ to: '/policies' });
  };
  return (
    <ActionButton
      verb="Delete"
      of={`the policy ${name}`}
      label="Delete"
      takesAway
      act={remove}
      done={`Deleted the policy ${name}.`}
      failed={UNCHANGED}
      confirm={
        <>
          <Impact name={name} text="" saved={policy.policy} isChanged />
          <Dependents path={policyPath(name)} />
        </>
      }
    />
  );
}

function NameInput({ value, type }: { readonly value: string; readonly type: (name: string) => void }): ReactElement {
  return (
    <label className="field policy-name">
      {NAME_LABEL}
      <input
        required
        autoFocus
        autoComplete="off"
        spellCheck={false}
        value={value}
        onChange={(event) => type(event.target.value)}
      />
    </label>
  );
}
