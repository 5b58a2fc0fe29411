import type { ReactElement } from 'react';
import { Link } from '@tanstack/react-router';
import { useCapabilities } from '../../api/capabilities.ts';

const TASKS = [
  { label: 'Add an engine', to: '/engines', path: 'sys/mounts/*', capability: 'update' },
  { label: 'Add a way to sign in', to: '/setup', path: 'sys/auth/*', capability: 'sudo' },
  { label: 'Write a policy', to: '/policies', path: 'sys/policies/acl/*', capability: 'update' },
  { label: 'Manage people', to: '/identity', path: 'identity/entity/id/', capability: 'list' },
] as const;

/** The usual tasks of an administrator, as far as the token may do them. */
export function AdminTasks(): ReactElement | null {
  const { may } = useCapabilities(TASKS.map(({ path }) => path));
  const tasks = TASKS.filter(({ path, capability }) => may(path, capability));
  if (tasks.length === 0) return null;
  return (
    <section>
      <h2>Manage this namespace</h2>
      <p className="row">
        {tasks.map(({ label, to }) => (
          <Link key={to} className="button" to={to}>
            {label}
          </Link>
        ))}
      </p>
    </section>
  );
}
