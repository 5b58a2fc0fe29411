import type { ReactElement, ReactNode } from 'react';
import { Link } from '@tanstack/react-router';
import { useCapabilities } from '../api/capabilities.ts';
import { namespace } from '../api/namespace.ts';
import { callerOf } from './audit-log.ts';
import type { AuditEntry } from './audit-log.ts';

/** A policy grants it to who may ask by which rules others are judged. */
const OTHERS = 'sys/capabilities-accessor';

interface WhyLinkProps {
  readonly found: AuditEntry;
  readonly className?: string;
  readonly children: ReactNode;
  /** Stands there for who may not ask, and where no rule refused. */
  readonly instead?: ReactNode;
}

/** Leads from a refusal to the rule that did it. The log knows the token by its policies and its entity. */
export function WhyLink({ found, className, children, instead }: WhyLinkProps): ReactElement {
  const { may } = useCapabilities([OTHERS]);
  const { outcome, entry } = found;
  const { auth, request } = entry;
  // Policies are those of this namespace: elsewhere others may have the same names.
  const isHere = (request.namespace?.path ?? '') === (namespace() && `${namespace()}/`);
  if (outcome !== 'refused' || !auth || !isHere || !may(OTHERS, 'update')) return <>{instead}</>;
  const { path, operation } = request;
  const policies = auth.token_policies?.join(',');
  // With neither, the page would explain the reader's own token.
  if (!policies && !auth.entity_id) return <>{instead}</>;
  const search = { path, operation, name: callerOf(found), policies, entity: auth.entity_id };
  return (
    <Link className={className} to="/why" search={search}>
      {children}
    </Link>
  );
}
