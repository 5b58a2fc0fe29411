import type { EngineType } from '@coffer/sdk';
import { accessPaths } from './access.path.ts';
import { agentRegistryPaths } from './agents/registry.path.ts';
import { entityAliasPaths, personaPaths } from './entity-alias.path.ts';
import { entityPaths } from './entity.path.ts';
import { groupAliasPaths } from './group/group-alias.path.ts';
import { groupPaths } from './group/group.path.ts';
import { memberPaths } from './group/members.path.ts';
import type { IdentityPathDeps } from './identity-paths.ts';
import { importPaths } from './import.path.ts';
import { lookupPaths } from './lookup.path.ts';
import { mergePath } from './merge.path.ts';
import { oidcImportPaths } from './oidc/import.path.ts';
import { oidcKeyPaths } from './oidc/key.path.ts';
import { assignmentPaths } from './oidc/provider/assignment.path.ts';
import { applicationPath } from './oidc/provider/application.path.ts';
import { authorizePath } from './oidc/provider/authorize.path.ts';
import { clientPaths } from './oidc/provider/client.path.ts';
import { exchangePath } from './oidc/provider/exchange.path.ts';
import { providerPaths } from './oidc/provider/provider.path.ts';
import { scopePaths } from './oidc/provider/scope.path.ts';
import { userInfoPath } from './oidc/provider/userinfo.path.ts';
import { oidcRolePaths } from './oidc/role.path.ts';
import { oidcTokenPaths } from './oidc/token.path.ts';
import { wellKnownPaths } from './oidc/well-known.path.ts';
import { scimClientPaths } from './scim/client.path.ts';
import { scimPaths } from './scim/scim.path.ts';

/** The engine at `identity/`, once. What it keeps belongs to the service: logins and policies ask for it, too. */
export function createIdentityEngine(deps: IdentityPathDeps): EngineType<null> {
  return {
    help: {
      synopsis: 'Manages entities, their aliases in auth methods, and groups.',
      description: "An entity is created at an alias's first login, or through this API. Always mounted at identity/.",
    },
    paths: [
      ...entityPaths(deps),
      ...importPaths(deps),
      ...oidcImportPaths(deps),
      mergePath(deps),
      ...entityAliasPaths(deps),
      ...personaPaths(deps),
      ...groupPaths(deps),
      ...memberPaths(deps),
      ...accessPaths(deps),
      ...groupAliasPaths(deps),
      ...lookupPaths(deps),
      ...oidcKeyPaths(deps),
      ...oidcRolePaths(deps),
      ...oidcTokenPaths(deps),
      ...wellKnownPaths(deps),
      ...assignmentPaths,
      ...scopePaths,
      ...clientPaths(deps),
      ...providerPaths(deps),
      applicationPath(deps),
      authorizePath(deps),
      exchangePath(deps),
      userInfoPath(deps),
      ...agentRegistryPaths(deps),
      ...scimClientPaths(deps),
      ...scimPaths(deps),
    ],
    create: () => null,
  };
}
