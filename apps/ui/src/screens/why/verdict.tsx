import type { ReactElement, ReactNode } from 'react';
import { Link } from '@tanstack/react-router';
import { copy } from '../../parts/copy.ts';
import { Section, capitalized } from '../incident/report-tables.tsx';
import type { Asked, Explained, Rule } from './explained.ts';
import { namespace, pageUrl, trimNamespace } from '../../api/namespace.ts';

type Login = NonNullable<Explained['other_logins']>[number];

function verdictOf({ allowed, uncertain, decision }: Login): string {
  if (uncertain) return 'Not certain';
  if (!allowed) return 'Denied';
  return decision === 'conditional' ? 'Allowed only with MFA or approval' : 'Allowed';
}

const OtherLogins = ({ logins }: { readonly logins: readonly Login[] }): ReactElement => (
  <Section
    title="Their other logins and tokens"
    rows={logins}
    columns={[
      ['For', ({ subject }) => subject],
      ['Verdict', verdictOf],
      ['Reason', ({ message }) => capitalized(message), 'wide'],
    ]}
  />
);

interface VerdictProps {
  readonly explained: Explained;
  /** The question, for links to a similar one. */
  readonly search: Partial<Asked>;
  /** Says whose access it is. */
  readonly children: ReactNode;
}

/** The answer as a sentence, the rules behind it, and the smallest grant. */
export function Verdict({ explained, search, children }: VerdictProps): ReactElement {
  const { rules, message, operation, path, grant, advice, secret_path: elsewhere } = explained;
  return (
    <div aria-live="polite">
      <div className="verdict">
        <h2 className="say">{verdictOf(explained)}</h2>
        {children}
        <p>{message}</p>
        {advice !== undefined && <p>{advice}</p>}
        {elsewhere !== undefined && elsewhere !== path && (
          <p>
            The secret itself is at{' '}
            <Link to="/why" search={{ ...search, path: elsewhere }}>
              <code>{elsewhere}</code>
            </Link>
            .
          </p>
        )}
      </div>
      <table className="rules">
        <thead>
          <tr>
            <th>
              <span className="hide">Rank</span>
            </th>
            <th>Path</th>
            <th>Capabilities</th>
            <th>Defined in</th>
            <th className="wide">Reason</th>
          </tr>
        </thead>
        <tbody>
          <tr className="decides">
            <td>Requested</td>
            <td>
              <code>{path}</code>
            </td>
            <td>{operation}</td>
            <td />
            <td className="wide" />
          </tr>
          {rules.map((rule) => (
            <RuleRow
              key={`${rule.namespace ?? ''}${rule.policy} ${String(rule.line)} ${rule.path}`}
              rule={rule}
              owner={trimNamespace(rule.namespace ?? explained.policy_namespace ?? namespace())}
            />
          ))}
        </tbody>
      </table>
      <OtherLogins logins={explained.other_logins ?? []} />
      {grant !== undefined && <Grant policy={grant} />}
    </div>
  );
}

/** The part of a rule's path before its first wildcard is underlined: the longer one decides. */
function RuleRow({ rule, owner }: { readonly rule: Rule; readonly owner: string }): ReactElement {
  const { path, policy, line, capabilities, decides, why } = rule;
  const wildcard = path.search(/[+*]/);
  const exact = wildcard < 0 ? path.length : wildcard;
  return (
    <tr className={decides ? 'decides' : 'outranked'}>
      <td>{decides ? 'Applies' : 'Does not decide'}</td>
      <td>
        <code>
          <span className="exact">{path.slice(0, exact)}</span>
          {path.slice(exact)}
        </code>
      </td>
      <td>{capabilities.join(', ')}</td>
      <td>
        {owner === namespace() ? (
          <Link to="/policies/$" params={{ _splat: policy }}>
            {policy}, line {line}
          </Link>
        ) : (
          <a href={pageUrl(owner, `policies/${encodeURIComponent(policy)}`)}>
            {policy} in {owner || 'root'}, line {line}
          </a>
        )}
      </td>
      <td className="wide">{why}</td>
    </tr>
  );
}

const Grant = ({ policy }: { readonly policy: string }): ReactElement => (
  <div className="grant">
    <div>
      <h2>Minimal policy</h2>
      <p className="read">
        Attach this as a separate policy. It was checked: it allows this request and removes no existing access.
      </p>
    </div>
    <div>
      <pre className="snippet" tabIndex={0}>
        {policy}
      </pre>
      <button type="button" className="button" onClick={() => void copy(policy, 'the policy')}>
        Copy
      </button>
    </div>
  </div>
);
