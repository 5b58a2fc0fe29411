import { mapInSlices } from '@coffer/kernel';
import type { EngineType } from '@coffer/sdk';
import { roles } from '../issuing/role.ts';
import { allIssuers, issuersConfig } from './issuers.ts';

/** An issuer is in use if it can issue, and is the default or that of a role. Others remain only for their CRLs. */
export const expiringIssuers: NonNullable<EngineType['expiringIssuers']> = async (view, beforeMs) => {
  const expiring = (await allIssuers(view)).filter(
    ({ issuer: { keyId, revokedMs, usages }, certificate }) =>
      certificate.notAfterMs < beforeMs && keyId !== '' && revokedMs === 0 && usages.includes('issuing-certificates'),
  );
  if (expiring.length === 0) return [];
  const stored = await mapInSlices(await roles.list(view), (name) => roles.get(view, name));
  const used = new Set([(await issuersConfig.get(view))?.defaultId, ...stored.map((role) => role?.issuer_ref)]);
  return expiring
    .filter(({ id, issuer }) => used.has(id) || (issuer.name !== '' && used.has(issuer.name)))
    .map(({ id, certificate }) => ({ path: `issuer/${id}`, endMs: certificate.notAfterMs }));
};
