import type { Claims } from '@coffer/jwt-keys';
import { claimAt, withClaim } from './claims.ts';
import { issuerNamed } from './config.ts';
import type { Config } from './config.ts';
import type { JwtMount } from './jwt-mount.ts';
import { userName } from './login.ts';
import { distantGroups, graphGroups } from './oidc/distant-groups.ts';
import { fetchesGraphGroups, mayHaveDistantGroups } from './provider-config.ts';
import type { Role } from './role.ts';

/**
 * Verified claims, with what `provider_config` says to fetch from the provider's directory.
 *
 * @param accessToken of the user at the provider; '' for none
 * @throws RequestError where the directory fails: a part of the groups may grant more than all of them
 */
export async function withProviderClaims(
  engine: JwtMount,
  config: Config,
  role: Role,
  claims: Claims,
  accessToken: string,
): Promise<Claims> {
  const { groupsClaim } = role;
  const workspace = engine.workspaceOf(config);
  if (!workspace) {
    const groups =
      groupsClaim === '' || accessToken === ''
        ? undefined
        : await entraGroups(engine, config, groupsClaim, claims, accessToken);
    return groups === undefined ? claims : withClaim(claims, groupsClaim, groups);
  }
  const user = userName(role, claims);
  const { fetchesGroups, fetchesUserInfo } = workspace.settings;
  const all = fetchesUserInfo ? { ...(await workspace.customSchemasOf(user)), ...claims } : claims;
  return fetchesGroups && groupsClaim !== '' ? withClaim(all, groupsClaim, await workspace.groupsOf(user)) : all;
}

/** @returns undefined where the token's own groups count */
async function entraGroups(
  engine: JwtMount,
  config: Config,
  name: string,
  claims: Claims,
  accessToken: string,
): Promise<unknown> {
  const { client } = engine.issuerOf(config);
  if (fetchesGraphGroups(config.provider)) return graphGroups(accessToken, client);
  if (!mayHaveDistantGroups(config.provider) || claimAt(claims, name) !== undefined) return undefined;
  return distantGroups(claims, name, { issuer: issuerNamed(config), accessToken, client });
}
