import {
  NO_TOKEN_PARAMETERS,
  applyTokenFields,
  badRequest,
  definePath,
  field,
  foldName,
  listResponse,
  policyNames,
  returns,
  shortCidr,
  tokenFields,
} from '@coffer/sdk';
import { coreContext } from '@coffer/core-authorizer';
import type { DataOf, FieldValues, PathDeclaration, RequestContext, TokenParameters } from '@coffer/sdk';
import { roles } from './role.ts';
import type { TokenRole } from './role.ts';
import { checkTemporaryRole } from './temporary-roles.ts';
import { roleResponse } from '../responses.ts';

/** Each is compared with every policy of a new token. */
const GLOBS_MAX = 2000;

const roleFields = {
  role_name: field.name('Name of the role.', { word: true }),
  allowed_policies: field.commaStrings('Policies that tokens may have. If empty, any policy of the calling token.', {
    spelling: 'policy-name',
  }),
  disallowed_policies: field.commaStrings('Policies that tokens may not have.', { spelling: 'policy-name' }),
  allowed_policies_glob: field.commaStrings('Like allowed_policies, with * as a wildcard.', {
    spelling: 'policy-name',
    newerName: 'allowed_policies',
    opaque: true,
    itemsMax: GLOBS_MAX,
  }),
  disallowed_policies_glob: field.commaStrings('Like disallowed_policies, with * as a wildcard.', {
    spelling: 'policy-name',
    itemsMax: GLOBS_MAX,
  }),
  allowed_entity_aliases: field.commaStrings('Aliases that a caller may name as entity_alias.', { spelling: 'folded' }),
  orphan: field.bool('Create orphan tokens, which have no parent.'),
  renewable: field.bool('Whether tokens may be renewed.'),
  path_suffix: field.string('Suffix for the path of the tokens, so that they can be revoked by prefix.'),
  temporary_access_group: field.string(
    'Makes this a role for temporary access by the members of this group. Each token needs a reason, and an ' +
      'approval or MFA. It creates no tokens, and ends when its entity leaves the group.',
  ),
  period: field.duration('Deprecated alias of token_period.', { deprecated: true, newerName: 'token_period' }),
  explicit_max_ttl: field.duration('Deprecated alias of token_explicit_max_ttl.', {
    deprecated: true,
    newerName: 'token_explicit_max_ttl',
  }),
  bound_cidrs: field.commaStrings('Deprecated alias of token_bound_cidrs.', {
    spelling: 'cidr',
    asWritten: true,
    deprecated: true,
    newerName: 'token_bound_cidrs',
  }),
  token_ttl: field.duration('TTL of tokens that are created or renewed without one.', {
    defaultsToMount: true,
    overriddenBy: ['token_period', 'period'],
  }),
  token_max_ttl: tokenFields.token_max_ttl,
  // Terraform sends these, too. Vault drops them.
  token_policies: field.commaStrings('Has no effect.', { noEffect: 'use allowed_policies' }),
  alias_metadata: field.keyValues('Has no effect.', { noEffect: 'token roles are not used for logins' }),
  token_bound_cidrs: tokenFields.token_bound_cidrs,
  token_explicit_max_ttl: tokenFields.token_explicit_max_ttl,
  token_no_default_policy: tokenFields.token_no_default_policy,
  token_num_uses: tokenFields.token_num_uses,
  token_period: tokenFields.token_period,
  token_type: tokenFields.token_type,
};
type RoleFields = FieldValues<typeof roleFields>;

const NEW_ROLE: TokenRole = {
  allowedPolicies: [],
  disallowedPolicies: [],
  allowedPolicyGlobs: [],
  disallowedPolicyGlobs: [],
  allowedEntityAliases: null,
  orphan: false,
  renewable: true,
  pathSuffix: '',
  parameters: { ...NO_TOKEN_PARAMETERS, type: 'default-service' },
  legacyPeriodSeconds: 0,
  legacyExplicitMaxTtlSeconds: 0,
};

/** As in Vault, a part of the suffix must match, so that it may have slashes. */
const PATH_SUFFIX = /\w(\w|[.-]+)\w/;

function apply(sent: RoleFields, before: TokenRole): TokenRole {
  const pathSuffix = sent.path_suffix ?? before.pathSuffix;
  if (pathSuffix !== '' && (!PATH_SUFFIX.test(pathSuffix) || /\.\.|\p{Cc}/u.test(pathSuffix))) {
    throw badRequest(
      'given role path suffix contains invalid characters; a part must match \\w[\\w-.]+\\w, without ".."',
    );
  }
  const legacy = {
    ...sent,
    token_period: sent.token_period ?? sent.period,
    token_explicit_max_ttl: sent.token_explicit_max_ttl ?? sent.explicit_max_ttl,
    token_bound_cidrs: sent.token_bound_cidrs ?? sent.bound_cidrs,
    // Roles of the token store have types of their own, and other rules for them: see refuseBatch.
    token_type: undefined,
    alias_metadata: undefined,
    token_policies: [],
    token_strictly_bind_ip: false,
  };
  const parameters: TokenParameters = {
    ...applyTokenFields(legacy, { ...before.parameters, type: 'default' }),
    type: sent.token_type === undefined ? before.parameters.type : typeOf(sent.token_type),
  };
  const after: TokenRole = {
    allowedPolicies: names(sent.allowed_policies, before.allowedPolicies),
    disallowedPolicies: names(sent.disallowed_policies, before.disallowedPolicies),
    allowedPolicyGlobs: names(sent.allowed_policies_glob, before.allowedPolicyGlobs),
    disallowedPolicyGlobs: names(sent.disallowed_policies_glob, before.disallowedPolicyGlobs),
    allowedEntityAliases:
      sent.allowed_entity_aliases === undefined
        ? before.allowedEntityAliases
        : [...new Set(sent.allowed_entity_aliases.map(foldName))].sort(),
    orphan: sent.orphan ?? before.orphan,
    renewable: sent.renewable ?? before.renewable,
    pathSuffix,
    temporaryAccessGroup: (sent.temporary_access_group ?? before.temporaryAccessGroup) || undefined,
    parameters,
    legacyPeriodSeconds: sent.token_period === undefined ? (sent.period ?? before.legacyPeriodSeconds) : 0,
    legacyExplicitMaxTtlSeconds:
      sent.token_explicit_max_ttl === undefined ? (sent.explicit_max_ttl ?? before.legacyExplicitMaxTtlSeconds) : 0,
    legacyBoundCidrs:
      sent.token_bound_cidrs === undefined ? (sent.bound_cidrs?.map(shortCidr) ?? before.legacyBoundCidrs ?? []) : [],
  };
  refuseBatch(after);
  checkTemporaryRole(after);
  return after;
}

const OLDER = ['period', 'bound_cidrs', 'explicit_max_ttl'] as const;

/** What is taken, but not as it may have been meant. */
function warningsOf(sent: RoleFields, role: TokenRole, context: RequestContext): readonly string[] {
  const warnings: string[] = [];
  for (const older of OLDER) {
    if (sent[older] !== undefined && sent[`token_${older}`] !== undefined)
      warnings.push(`Both 'token_${older}' and deprecated '${older}' value supplied, ignoring the deprecated value`);
  }
  const asked = role.parameters.explicitMaxTtlSeconds;
  const most = coreContext(context).mount.context.system.maxLeaseTtlSeconds();
  if (asked > most)
    warnings.push(
      `Given explicit max TTL of ${String(asked)} is greater than system/mount allowed value of ${String(most)} seconds; ` +
        'tokens created from this role are capped at that value',
    );
  return warnings;
}

function names(sent: readonly string[] | undefined, before: readonly string[]): readonly string[] {
  return sent === undefined ? before : policyNames(sent);
}

/** @throws RequestError `bad-request` for what is no type of roles */
function typeOf(text: string): TokenParameters['type'] {
  const type = (['service', 'batch', 'default-service', 'default-batch'] as const).find((known) => known === text);
  if (type === undefined) throw badRequest(`invalid 'token_type' value "${text}"`);
  return type;
}

/** What a role cannot say whose tokens are batch tokens, whatever is asked for. @throws RequestError `bad-request` */
function refuseBatch({ parameters, orphan, renewable }: TokenRole): void {
  if (parameters.type !== 'batch') return;
  const because = (what: string): string => `'token_type' cannot be 'batch' when role is set to generate ${what}`;
  if (!orphan) throw badRequest(because('non-orphan tokens'));
  if (parameters.periodSeconds > 0) throw badRequest(because('periodic tokens'));
  if (renewable) throw badRequest(because('renewable tokens'));
  if (parameters.explicitMaxTtlSeconds > 0) throw badRequest(because('tokens with an explicit max TTL'));
}

function describe(name: string, role: TokenRole): DataOf<typeof roleResponse> {
  const { parameters } = role;
  return {
    name,
    allowed_policies: role.allowedPolicies,
    disallowed_policies: role.disallowedPolicies,
    allowed_policies_glob: role.allowedPolicyGlobs,
    disallowed_policies_glob: role.disallowedPolicyGlobs,
    allowed_entity_aliases: role.allowedEntityAliases,
    orphan: role.orphan,
    renewable: role.renewable,
    path_suffix: role.pathSuffix,
    ...(role.temporaryAccessGroup && { temporary_access_group: role.temporaryAccessGroup }),
    period: role.legacyPeriodSeconds,
    explicit_max_ttl: role.legacyExplicitMaxTtlSeconds,
    ...(role.legacyBoundCidrs?.length ? { bound_cidrs: role.legacyBoundCidrs } : {}),
    ...describeParameters(parameters),
  };
}

function describeParameters(parameters: TokenParameters) {
  return {
    token_explicit_max_ttl: parameters.explicitMaxTtlSeconds,
    token_period: parameters.periodSeconds,
    token_type: parameters.type,
    token_no_default_policy: parameters.noDefaultPolicy,
    ...(parameters.boundCidrs.length > 0 ? { token_bound_cidrs: parameters.boundCidrs } : {}),
    ...(parameters.numUses > 0 ? { token_num_uses: parameters.numUses } : {}),
    ...(parameters.ttlSeconds > 0 ? { token_ttl: parameters.ttlSeconds } : {}),
    ...(parameters.maxTtlSeconds > 0 ? { token_max_ttl: parameters.maxTtlSeconds } : {}),
  };
}

export const rolesPath: PathDeclaration<null> = definePath('roles', {
  fields: {},
  help: { synopsis: 'Lists the roles.' },
  list: {
    summary: 'List roles',
    response: returns.keys,
    handler: async (_: null, _fields, { view }) => listResponse(await roles.list(view)),
  },
});

export const rolePath: PathDeclaration<null> = definePath('roles/:role_name', {
  fields: roleFields,
  help: { synopsis: 'Reads, writes or deletes a token role, which defines the properties of tokens created from it.' },
  exists: (_: null, { role_name: name }, { view }) => roles.has(view, name),
  read: {
    summary: 'Read a role',
    response: roleResponse,
    handler: async (_: null, { role_name: name }, { view }) => {
      const role = await roles.get(view, name);
      return role ? { data: describe(name, role) } : undefined;
    },
  },
  update: {
    summary: 'Create or update a role',
    response: returns.empty,
    handler: async (_: null, sent, context) => {
      const { view } = context;
      const before = await roles.get(view, sent.role_name);
      const role = apply(sent, before ?? NEW_ROLE);
      roles.put(view, sent.role_name, role);
      return { warnings: warningsOf(sent, role, context) };
    },
  },
  delete: {
    summary: 'Delete a role',
    response: returns.empty,
    handler: (_: null, { role_name: name }, { view }): undefined => {
      roles.delete(view, name);
    },
  },
});
