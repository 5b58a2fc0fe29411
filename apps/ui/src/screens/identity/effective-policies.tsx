import type { ReactElement } from 'react';
import { Link } from '@tanstack/react-router';
import { useCapabilities } from '../../api/capabilities.ts';
import { policyPath, usePolicyNames } from '../../policies/policy-api.ts';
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
  const { may } = useCapabilities(['', ...(policies ?? []).map(({ name }) => name)].map(policyPath));
  const { data: existing } = usePolicyNames(may(policyPath(''), 'list'));
  return (
    <Section title="Effective policies">
      <Status of={access} />
      {policies && (
        <>
          <Table columns={['Policy', 'Source']} empty="No policies.">
            {policies.map(({ name, sources }) => (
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
                  <Commas>
                    {sources.map((source) => (source.id === id ? `this ${kind}` : <>group {link(source)}</>))}
                  </Commas>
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
          <p className="foot">A token also has the policies that its auth method gave it at login.</p>
        </>
      )}
    </Section>
  );
}
