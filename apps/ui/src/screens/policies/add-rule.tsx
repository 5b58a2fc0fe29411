import { useId, useState } from 'react';
import type { ReactElement } from 'react';
import { useQuery } from '@tanstack/react-query';
import { useSettled } from '../../parts/use-settled.ts';
import { knownPaths } from '../../policies/known-paths.ts';
import { rulesOf, withRule } from '../../policies/rules.ts';

interface AddRuleProps {
  readonly text: string;
  readonly change: (text: string) => void;
}

const OFFERED_MAX = 50;

/** Adds a rule to a policy in HCL. The table then sets its capabilities. */
export function AddRule({ text, change }: AddRuleProps): ReactElement {
  const list = useId();
  const [typed, setTyped] = useState('');
  const path = typed.trim().replace(/^\/+/, '');
  const begun = useSettled(path);
  const { data: paths = [] } = useQuery({
    queryKey: ['known-paths', begun],
    queryFn: ({ client }) => knownPaths(client, begun),
    enabled: begun !== '',
  });
  const exists = rulesOf(text)?.some((rule) => rule.path === path);
  return (
    <form
      className="bar"
      onSubmit={(event) => {
        event.preventDefault();
        change(withRule(text, path));
        setTyped('');
      }}
    >
      <div className="field grow">
        <input
          className="mono"
          aria-label="Path of a new rule"
          placeholder="Path of a new rule"
          list={list}
          autoComplete="off"
          spellCheck={false}
          value={typed}
          onChange={(event) => setTyped(event.target.value)}
        />
        <datalist id={list}>
          {paths.slice(0, OFFERED_MAX).map((each) => (
            <option key={each} value={each} />
          ))}
        </datalist>
        {exists && <span role="status">This path already has a rule.</span>}
      </div>
      <button className="button" disabled={path === '' || exists}>
        Add rule
      </button>
    </form>
  );
}
