import { useState } from 'react';
import type { ReactElement } from 'react';
import { useQueryClient } from '@tanstack/react-query';
import { useNavigate } from '@tanstack/react-router';
import { ApiError } from '../../api/api-error.ts';
import { useCapabilities, useMayTry } from '../../api/capabilities.ts';
import { CopyAs } from '../../parts/copy-as.tsx';
import { Failure } from '../../parts/failure.tsx';
import { Needs } from '../../parts/needs.tsx';
import { notDone } from '../../parts/not-done.ts';
import { Question } from '../../parts/question.tsx';
import { say } from '../../parts/said.tsx';
import { Wait } from '../../parts/wait.tsx';
import { copiesOfPolicy } from '../../policies/copies-of-policy.ts';
import { Dependents } from '../../parts/dependents.tsx';
import { deletePolicy, policyPath, readPolicy, savePolicy, usePolicy } from '../../policies/policy-api.ts';
import type { Policy } from '../../policies/policy-api.ts';
import { PolicyTools } from '../usage/policy-tools.tsx';
import { Impact } from './impact.tsx';
import { PolicyText } from './policy-text.tsx';
import { RuleTable } from './rule-table.tsx';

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
  // An answer that fails later takes away nothing that somebody types.
  if (data) return <Writing policy={data} />;
  if (isNew || (error instanceof ApiError && error.status === 404))
    return <Writing policy={{ name, policy: '', version: -1 }} />;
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
function Writing({ policy }: { readonly policy: Policy }): ReactElement {
  const [typedName, setTypedName] = useState('');
  const isNamed = policy.name !== '';
  const name = isNamed ? policy.name : typedName.trim().toLowerCase();
  const queries = useQueryClient();
  const navigate = useNavigate();
  const [saved, setSaved] = useState(policy);
  const [text, setText] = useState(policy.policy);
  const [failure, setFailure] = useState('');
  const [isLeaving, setLeaving] = useState(false);
  const path = policyPath(isNamed ? name : '*');
  const { may } = useCapabilities([path]);
  const mayWrite = may(path, 'update', 'create') && !BUILT_IN.has(policy.name);
  const isChanged = text !== saved.policy;
  const save = async (): Promise<void> => {
    setFailure('');
    try {
      await savePolicy(name, text, saved);
      say(`Saved the policy ${name}.`);
      await queries.invalidateQueries({ queryKey: ['policies'] });
      if (isNamed) setSaved(await readPolicy(name));
      else await navigate({ to: '/policies/$', params: { _splat: name } });
    } catch (error) {
      setFailure(`${notDone('Not saved.', error)} Your text is still here.`);
    }
  };
  const remove = async (): Promise<void> => {
    await deletePolicy(name);
    say(`Deleted the policy ${name}.`);
    await queries.invalidateQueries({ queryKey: ['policies'] });
    await navigate({ to: '/policies' });
  };
  return (
    <>
      <div>
        {isNamed ? <h2>{name}</h2> : <NameInput value={typedName} type={setTypedName} />}
        {isNamed && saved.version === -1 && (
          <p className="read warn">
            This policy does not exist, so it grants nothing.
            {mayWrite && ' Add a rule and save to create it.'}
          </p>
        )}
        {isNamed && !BUILT_IN.has(name) && (
          <PolicyTools saved={saved} text={text} edit={mayWrite ? setText : undefined} setSaved={setSaved} />
        )}
        <RuleTable text={text} change={mayWrite ? setText : undefined} />
        <PolicyText name={name} text={text} saved={saved.policy} change={mayWrite ? setText : undefined} />
        {mayWrite && (
          <p className="row write-foot">
            <button
              type="button"
              className="button primary"
              disabled={!isChanged || name === ''}
              onClick={() => void save()}
            >
              Save policy
            </button>
            <button type="button" className="button" disabled={!isChanged} onClick={() => setText(saved.policy)}>
              Discard changes
            </button>
            {may(path, 'delete') && saved.version !== -1 && name !== 'default' && (
              <button type="button" className="link danger" onClick={() => setLeaving(true)}>
                Delete
              </button>
            )}
          </p>
        )}
        <p className="refused" role="alert">
          {failure}
        </p>
      </div>
      <Impact name={name} text={text} saved={saved.policy} isChanged={isChanged && mayWrite} />
      {saved.version !== -1 && <CopyAs forms={copiesOfPolicy(saved)} />}
      {isLeaving && (
        <Question
          title={`Delete the policy ${name}?`}
          action="Delete"
          takesAway
          act={remove}
          close={() => setLeaving(false)}
        >
          <Impact name={name} text="" saved={saved.policy} isChanged />
          <Dependents path={policyPath(name)} />
        </Question>
      )}
    </>
  );
}

function NameInput({ value, type }: { readonly value: string; readonly type: (name: string) => void }): ReactElement {
  return (
    <label className="field policy-name">
      Name of the new policy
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
