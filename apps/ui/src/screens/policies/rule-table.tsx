import { useMemo, useState } from 'react';
import type { ReactElement } from 'react';
import { CAPABILITIES, isJson, rulesOf, toggled, withoutRule } from '../../policies/rules.ts';
import type { WrittenRule } from '../../policies/rules.ts';
import { useDialog } from '../admin/actions.tsx';
import type { Open } from '../admin/actions.tsx';
import { AddRule } from './add-rule.tsx';
import { RuleApproval } from './rule-approval.tsx';

interface RuleTableProps {
  readonly text: string;
  /** Undefined: it can only be read. */
  readonly change: ((text: string) => void) | undefined;
}

/** The rules of a policy with boxes: a click changes the text, and leaves the rest of it as it was written. */
export function RuleTable({ text, change }: RuleTableProps): ReactElement {
  const [dialog, open] = useDialog();
  const parsed = useMemo(() => rulesOf(text), [text]);
  // The last rules stay during a syntax error, so that the editor below does not jump as somebody types.
  const [rules, setRules] = useState(parsed ?? []);
  if (parsed && parsed !== rules) setRules(parsed);
  return (
    <>
      {rules.length > 0 && (
        <table className="may" inert={!parsed}>
          <thead>
            <tr>
              <th>Path</th>
              {CAPABILITIES.map((capability) => (
                <th key={capability}>{capability}</th>
              ))}
            </tr>
          </thead>
          <tbody>
            {rules.map((rule, index) => (
              <RuleRow key={`${String(index)} ${rule.path}`} rule={rule} text={text} change={change} open={open} />
            ))}
          </tbody>
        </table>
      )}
      {change && !isJson(text) && <AddRule text={text} change={change} />}
      {dialog}
    </>
  );
}

function RuleRow({
  rule,
  text,
  change,
  open,
}: RuleTableProps & Readonly<{ rule: WrittenRule; open: Open }>): ReactElement {
  const others = rule.capabilities.filter((capability) => !CAPABILITIES.includes(capability));
  return (
    <tr>
      <th scope="row">
        <code>{rule.path}</code>{' '}
        {change && rule.block && (
          <button
            type="button"
            className="link"
            aria-label={`Remove the rule for ${rule.path}`}
            onClick={() => change(withoutRule(text, rule))}
          >
            Remove
          </button>
        )}
        {change && rule.block && !rule.capabilities.includes('deny') && (
          <RuleApproval {...{ rule, text, change, open }} />
        )}
        {rule.conditions.map((condition, index) => (
          <small key={index} className="warn">
            {condition}
          </small>
        ))}
        {others.length > 0 && <small>Other capabilities: {others.join(', ')}</small>}
        {change && !rule.list && <small>Edit this rule in the text below.</small>}
      </th>
      {CAPABILITIES.map((capability) => (
        <td key={capability}>
          <input
            type="checkbox"
            aria-label={`${capability} at ${rule.path}`}
            checked={rule.capabilities.includes(capability)}
            disabled={!change || !rule.list}
            onChange={() => change?.(toggled(text, rule, capability))}
          />
        </td>
      ))}
    </tr>
  );
}
