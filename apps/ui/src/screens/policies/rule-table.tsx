import type { ReactElement } from 'react';
import { CAPABILITIES, rulesOf, toggled, withoutRule } from '../../policies/rules.ts';
import { AddRule } from './add-rule.tsx';

interface RuleTableProps {
  readonly text: string;
  /** Undefined: it can only be read. */
  readonly change: ((text: string) => void) | undefined;
}

/** Edits a policy without HCL. A policy in JSON has only its text. */
export const RuleTable = ({ text, change }: RuleTableProps): ReactElement => (
  <>
    <RuleGrid text={text} change={change} />
    {change && !text.trimStart().startsWith('{') && <AddRule text={text} change={change} />}
  </>
);

/** The rules of a policy with boxes: a click changes the text, and leaves the rest of it as it was written. */
function RuleGrid({ text, change }: RuleTableProps): ReactElement | null {
  const rules = rulesOf(text);
  if (rules.length === 0) return null;
  return (
    <table className="may">
      <thead>
        <tr>
          <th>Path</th>
          {CAPABILITIES.map((capability) => (
            <th key={capability}>{capability}</th>
          ))}
        </tr>
      </thead>
      <tbody>
        {rules.map((rule) => (
          <tr key={rule.from}>
            <th scope="row">
              <code>{rule.path}</code>{' '}
              {change && (
                <button
                  type="button"
                  className="link"
                  aria-label={`Remove the rule for ${rule.path}`}
                  onClick={() => change(withoutRule(text, rule))}
                >
                  Remove
                </button>
              )}
              {rule.conditions.length > 0 && <small>Conditions: {rule.conditions.join(', ')}</small>}
            </th>
            {CAPABILITIES.map((capability) => (
              <td key={capability}>
                <input
                  type="checkbox"
                  aria-label={`${capability} at ${rule.path}`}
                  checked={rule.capabilities.includes(capability)}
                  disabled={!change}
                  onChange={() => change?.(toggled(text, rule, capability))}
                />
              </td>
            ))}
          </tr>
        ))}
      </tbody>
    </table>
  );
}
