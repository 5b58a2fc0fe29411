import { useState } from 'react';
import type { ReactElement, ReactNode } from 'react';
import { Link } from '@tanstack/react-router';
import { sentenceOf } from '../../api/api-error.ts';
import { useCapabilities } from '../../api/capabilities.ts';
import { policyPath, usePolicyNames } from '../../policies/policy-api.ts';
import { OF, useMayUse, useReport } from '../access/access-api.ts';
import type { Access, Kind, Permitted } from './identity-api.ts';
import { Commas, Section, Status, Table, useLinks } from './layout.tsx';

interface EffectivePoliciesProps {
  readonly kind: Kind;
  readonly id: string;
  readonly access: Permitted<Access | null>;
}

/** The policies of an entity or a group and of all its groups, each with its sources. */
export function EffectivePolicies({ kind, id, access }: EffectivePoliciesProps): ReactElement {
  const { policies, groups = [], namespaces } = access.query.data ?? {};
  const link = useLinks('group', groups);
  const mayReview = useMayUse(OF);
  // A review reads all clients of the namespace, which is too much for each visit of this page.
  const [isAsked, setAsked] = useState(false);
  const review = useReport({ name: id }, isAsked);
  const logins = isAsked && review.isSuccess && 'logins' in review.data ? review.data.logins : undefined;
  const rows = new Map<string, readonly ReactNode[]>();
  const add = (name: string, source: ReactNode): unknown => rows.set(name, [...(rows.get(name) ?? []), source]);
  for (const { name, sources } of policies ?? [])
    for (const source of sources) add(name, source.id === id ? `this ${kind}` : <>group {link(source)}</>);
  for (const login of logins ?? []) for (const name of login.token_policies) add(name, login.login || login.name);
  const { may } = useCapabilities(['', ...rows.keys()].map(policyPath));
  const { data: existing } = usePolicyNames(may(policyPath(''), 'list'));
  return (
    <Section title="Effective policies">
      <Status of={access} />
      {policies && (
        <>
          <Table columns={['Policy', 'Source']} empty={`None assigned to this ${kind} or its groups.`}>
            {[...rows].map(([name, sources]) => (
              <tr key={name}>
                <th scope="row">
                  {may(policyPath(name), 'read') ? (
                    <Link to="/policies/$" params={{ _splat: name }}>
                      {name}
                    </Link>
                  ) : (
                    name
                  )}{' '}
                  {existing?.includes(name.toLowerCase()) === false && (
                    <span className="status warn">Does not exist</span>
                  )}
                </th>
                <td>
                  <Commas>{sources}</Commas>
                </td>
              </tr>
            ))}
          </Table>
          {namespaces && (
            <Table columns={['Child namespace', 'Groups', 'Policies']} empty="No groups in child namespaces.">
              {namespaces.map((child) => (
                <tr key={child.namespace_path}>
                  <th scope="row">{child.namespace_path}</th>
                  <td>{child.groups.map(({ name }) => name).join(', ')}</td>
                  <td>{child.policies.map(({ name }) => name).join(', ')}</td>
                </tr>
              ))}
            </Table>
          )}
          {kind === 'entity' && !logins ? (
            <p className="read warn">
              The policies that it gets at login are not shown, and may grant much more.{' '}
              {!mayReview && `Seeing them needs read and sudo on ${OF}.`}
              {isAsked && (review.error ? sentenceOf(review.error) : 'Loading them…')}
              {mayReview && !isAsked && (
                <button type="button" className="link" onClick={() => setAsked(true)}>
                  Show login policies
                </button>
              )}
            </p>
          ) : (
            <p className="foot">A token also has the policies that its auth method gave it at login.</p>
          )}
        </>
      )}
    </Section>
  );
}
