import { mapInSlices } from '@coffer/kernel';
import { rolePaths } from '@coffer/sdk';
import type { MountCheck, MountCondition, ReadableView } from '@coffer/sdk';
import { roles } from '../issuing/role.ts';
import { CA_EXPIRY, ISSUER_REVOKED } from '../pki.conditions.ts';
import type { Pki } from '../pki.ts';
import { issuersConfig, issuersForChains } from './issuers.ts';
import type { FoundIssuer } from './issuers.ts';

const EXPIRY_NOTICE_MS = 30 * 86_400_000;

/** Returns the paths of the roles that use an issuer. */
export async function rolesOf(view: ReadableView, { id, issuer }: FoundIssuer): Promise<readonly string[]> {
  const isDefault = (await issuersConfig.get(view))?.defaultId === id;
  const names = [id, ...(issuer.name === '' ? [] : [issuer.name]), ...(isDefault ? ['default'] : [])];
  return rolePaths(view, roles, 'roles/', (role) => names.includes(role.issuer_ref));
}

/** An issuer is in use if it may issue, and is the default or that of a role. Others remain only for their CRLs. */
async function usedIssuers(
  view: ReadableView,
  matches: (found: FoundIssuer) => boolean,
): Promise<readonly FoundIssuer[]> {
  const matching = (await issuersForChains(view))
    .filter(({ issuer }) => issuer.keyId !== '' && issuer.revokedMs === 0)
    .filter((found) => found.issuer.usages.includes('issuing-certificates') && matches(found));
  if (matching.length === 0) return [];
  const stored = await mapInSlices(await roles.list(view), (name) => roles.get(view, name));
  const used = new Set([(await issuersConfig.get(view))?.defaultId, ...stored.map((role) => role?.issuer_ref)]);
  return matching.filter(({ id, issuer }) => used.has(id) || (issuer.name !== '' && used.has(issuer.name)));
}

export const expiringIssuers: MountCheck = {
  info: CA_EXPIRY,
  async inspect(view, nowMs) {
    const expiring = await usedIssuers(view, ({ certificate }) => certificate.notAfterMs < nowMs + EXPIRY_NOTICE_MS);
    return expiring.map(({ id, certificate }) => ({
      path: `issuer/${id}`,
      message: `The issuer is valid until ${new Date(certificate.notAfterMs).toISOString()}.`,
    }));
  },
};

export const revokedIssuers: MountCondition<Pki> = {
  info: ISSUER_REVOKED,
  async detect({ mount }) {
    const revoked = await usedIssuers(mount.view, ({ issuer }) => issuer.revokedInChain !== undefined);
    return revoked.map(({ id, issuer }) => {
      const path = `issuer/${id}`;
      const serial = issuer.revokedInChain?.serial ?? '';
      const message = `${mount.path()}${path} is in use, but the CA certificate ${serial} in its chain is revoked.`;
      return { path, message };
    });
  },
};
