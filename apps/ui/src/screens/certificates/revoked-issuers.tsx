import type { ReactElement } from 'react';
import { namespace, trimNamespace } from '../../api/namespace.ts';
import { ConditionList } from '../../conditions/findings.tsx';
import { useConditions } from '../../conditions/use-conditions.ts';

/** The issuers in use whose chain has a revoked CA. Their certificates are listed as valid, but clients reject them. */
export function RevokedIssuers({ mount = '' }: { readonly mount?: string }): ReactElement | false {
  const revoked = useConditions().conditions.filter(
    (one) =>
      one.code === 'issuer-revoked' && trimNamespace(one.namespace) === namespace() && one.path.startsWith(mount),
  );
  return revoked.length > 0 && <ConditionList conditions={revoked} />;
}
