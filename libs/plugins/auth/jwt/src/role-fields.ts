import {
  OLDER_TOKEN_NAMES,
  applyTokenFields,
  badRequest,
  deprecatedFields,
  describeOlder,
  describeTokenParameters,
  field,
  olderTokenFields,
  tokenFields,
  withNewerNames,
} from '@coffer/sdk';
import type { FieldValues, TokenParameters } from '@coffer/sdk';
import { checkBoundClaims } from './bound-claims.ts';
import { checkPolicyTemplates } from './policy-templates.ts';
import { MISSING_GROUPS, PROVIDER_TOKENS } from './role.ts';
import type { CallbackMode, ProviderToken, Role } from './role.ts';

export const roleFields = {
  name: field.lowerCaseString('Name of the role.', { default: '', word: true }),
  role_type: field.string("Type of the role: 'jwt' for logins with a JWT, or 'oidc' (the default) for browser logins."),
  expiration_leeway: field.signedDuration(
    "Lifetime assumed for a JWT without 'exp': 150 s if 0 or omitted, none if negative.",
  ),
  not_before_leeway: field.signedDuration(
    "Validity assumed before 'exp' for a JWT without 'nbf' or 'iat': 150 s if 0 or omitted, none if negative.",
  ),
  clock_skew_leeway: field.signedDuration(
    'Allowed clock skew when validating time claims: 60 s if 0 or omitted, none if negative.',
  ),
  bound_subject: field.string("Required value of the 'sub' claim."),
  bound_audiences: field.commaStrings("Allowed audiences. The 'aud' claim must contain at least one."),
  bound_claims_type: field.string("How bound_claims are matched: 'string', or 'glob' with * as a wildcard."),
  bound_claims: field.map(
    'Required claims, by name or JSON pointer. Each maps to a value, or to a list of which one must match.',
    { secret: false },
  ),
  claim_mappings: field.keyValues('Claims to copy into token and alias metadata, by name or JSON pointer.', {
    secret: false,
  }),
  oauth2_metadata: field.commaStrings(
    "Provider tokens to copy into token metadata: 'access_token', 'id_token', 'refresh_token'.",
  ),
  user_claim: field.string('Claim that identifies the user or machine. Its value becomes the entity alias name.'),
  user_claim_json_pointer: field.bool('Whether user_claim is a JSON pointer.'),
  groups_claim: field.string(
    'Claim that lists the groups of the user. Its values are matched to the aliases of external groups.',
  ),
  missing_groups: field.string(
    "What a token without the groups claim means: 'reject' (the default) fails the login; 'empty' means no groups, " +
      "unless a group of this mount restricts access; 'always-empty' means no groups even then.",
    { protection: 'limit' },
  ),
  oidc_scopes: field.commaStrings("OIDC scopes to request in addition to 'openid'."),
  allowed_redirect_uris: field.commaStrings('Allowed redirect URIs. The port of a localhost URI may differ.', {
    spelling: 'url',
  }),
  callback_mode: field.string(
    "Who receives the callback: 'client' (the default), 'direct' for the server, or 'device' for the device flow.",
  ),
  poll_interval: field.int('Seconds that clients wait between polls for the result of a login.'),
  oidc_disable_confirmation: field.bool("Skips the confirmation page of the 'direct' callback mode."),
  verbose_oidc_logging: field.bool('Logs the claims from the provider at debug level.'),
  max_age: field.duration(
    'Maximum time since the user last authenticated at the provider. After that, the user must authenticate again.',
  ),
  token_policies_template_claims: field.bool('Whether token_policies are templates over claims, such as {{.email}}.'),
  ...olderTokenFields,
  ...tokenFields,
};

export type RoleFields = FieldValues<typeof roleFields>;

/** The newer names win over the older ones. */
function parametersOf(sent: RoleFields, before: TokenParameters | undefined): TokenParameters {
  return applyTokenFields(withNewerNames(sent), before);
}

/** One of some words. @throws RequestError that names the field */
function wordOf<T extends string>(field: string, sent: string | undefined, words: readonly [T, ...T[]]): T {
  const word = sent === undefined || sent === '' ? words[0] : words.find((each) => each === sent);
  if (word === undefined) throw badRequest(`invalid '${field}': ${String(sent)}`);
  return word;
}

/** The type of a role as it was sent, and whom it admits. @throws RequestError */
export function bindingsOf(
  sent: RoleFields,
  before: Role | undefined,
): Pick<Role, 'type' | 'boundSubject' | 'boundClaims'> {
  const type = wordOf('role_type', sent.role_type, ['oidc', 'jwt']);
  const boundClaims = {
    type: wordOf('bound_claims_type', sent.bound_claims_type, ['string', 'glob']),
    values: sent.bound_claims ?? before?.boundClaims.values ?? null,
  };
  checkBoundClaims(boundClaims);
  return { type, boundSubject: sent.bound_subject ?? before?.boundSubject ?? '', boundClaims };
}

/**
 * A role as it was sent, in place of the former one. What was not sent stays, but for the types and the mode: they have
 * their defaults then, as in Vault.
 *
 * @throws RequestError
 */
export function roleOf(sent: RoleFields, before: Role | undefined, maxLeaseTtlSeconds: number): Role {
  const { type, boundSubject, boundClaims } = bindingsOf(sent, before);
  const parameters = parametersOf(sent, before?.parameters);
  if (parameters.periodSeconds > maxLeaseTtlSeconds)
    throw badRequest(
      `'period' of '${String(parameters.periodSeconds)}s' is greater than the backend's maximum lease TTL of '${String(maxLeaseTtlSeconds)}s'`,
    );
  const missingGroups = wordOf('missing_groups', sent.missing_groups ?? before?.missingGroups, MISSING_GROUPS);
  const role: Role = {
    type,
    expirationLeewaySeconds: sent.expiration_leeway ?? before?.expirationLeewaySeconds ?? 0,
    notBeforeLeewaySeconds: sent.not_before_leeway ?? before?.notBeforeLeewaySeconds ?? 0,
    clockSkewLeewaySeconds: sent.clock_skew_leeway ?? before?.clockSkewLeewaySeconds ?? 0,
    boundAudiences: sent.bound_audiences ?? before?.boundAudiences ?? null,
    boundSubject,
    boundClaims,
    claimMappings: sent.claim_mappings ? checkedMappings(sent.claim_mappings) : (before?.claimMappings ?? null),
    providerTokens: sent.oauth2_metadata ? providerTokensOf(sent.oauth2_metadata) : (before?.providerTokens ?? null),
    userClaim: sent.user_claim ?? before?.userClaim ?? '',
    userClaimIsPointer: sent.user_claim_json_pointer ?? before?.userClaimIsPointer ?? false,
    groupsClaim: sent.groups_claim ?? before?.groupsClaim ?? '',
    ...(missingGroups !== 'reject' && { missingGroups }),
    scopes: sent.oidc_scopes ?? before?.scopes ?? null,
    redirectUris: sent.allowed_redirect_uris ?? before?.redirectUris ?? null,
    callbackMode: wordOf<CallbackMode>('callback_mode', sent.callback_mode, ['client', 'direct', 'device']),
    pollIntervalSeconds: sent.poll_interval ?? before?.pollIntervalSeconds ?? 0,
    skipsConfirmation: sent.oidc_disable_confirmation ?? false,
    logsClaims: sent.verbose_oidc_logging ?? before?.logsClaims ?? false,
    maxAgeSeconds: sent.max_age ?? before?.maxAgeSeconds ?? 0,
    templatesPolicies: sent.token_policies_template_claims ?? before?.templatesPolicies ?? false,
    parameters,
    older: deprecatedFields(sent, OLDER_TOKEN_NAMES, before?.older),
  };
  checkRole(role);
  return role;
}

/** @throws RequestError */
function checkRole(role: Role): void {
  const { type, boundAudiences, boundSubject, boundClaims, parameters } = role;
  if (role.userClaim === '') throw badRequest('a user claim must be defined on the role');
  if (type === 'oidc' && !role.redirectUris?.length)
    throw badRequest("'allowed_redirect_uris' must be set if 'role_type' is 'oidc' or unspecified.");
  const isBound =
    (boundAudiences ?? []).length > 0 ||
    parameters.boundCidrs.length > 0 ||
    boundSubject !== '' ||
    Object.keys(boundClaims.values ?? {}).length > 0;
  // The provider gives tokens for this very client to browsers alone.
  if (type === 'jwt' && !isBound)
    throw badRequest('must have at least one bound constraint when creating/updating a role');
  if (role.templatesPolicies) checkPolicyTemplates(parameters.policies);
}

/** @throws RequestError */
function checkedMappings(mappings: Readonly<Record<string, string>>): Readonly<Record<string, string>> {
  const targets = Object.values(mappings);
  if (targets.includes('role'))
    throw badRequest('metadata key "role" is reserved and may not be a mapping destination');
  const seen = new Set<string>();
  const twice = targets.find((target) => seen.size === seen.add(target).size);
  if (twice !== undefined) throw badRequest(`multiple keys are mapped to metadata key ${JSON.stringify(twice)}`);
  return mappings;
}

/** @throws RequestError */
function providerTokensOf(names: readonly string[]): readonly ProviderToken[] {
  return names.map((name) => {
    const known = PROVIDER_TOKENS.find((token) => token === name);
    if (!known) throw badRequest(`Unrecognized oauth2 metadata name ${name}`);
    return known;
  });
}

/** As reading a role shows it. */
export function describeRole(role: Role) {
  return {
    role_type: role.type,
    expiration_leeway: role.expirationLeewaySeconds,
    not_before_leeway: role.notBeforeLeewaySeconds,
    clock_skew_leeway: role.clockSkewLeewaySeconds,
    bound_audiences: role.boundAudiences,
    bound_subject: role.boundSubject,
    bound_claims_type: role.boundClaims.type,
    bound_claims: role.boundClaims.values,
    claim_mappings: role.claimMappings,
    oauth2_metadata: role.providerTokens,
    user_claim: role.userClaim,
    user_claim_json_pointer: role.userClaimIsPointer,
    groups_claim: role.groupsClaim,
    ...(role.missingGroups && { missing_groups: role.missingGroups }),
    oidc_scopes: role.scopes,
    allowed_redirect_uris: role.redirectUris,
    callback_mode: role.callbackMode,
    ...(role.pollIntervalSeconds > 0 ? { poll_interval: role.pollIntervalSeconds } : {}),
    oidc_disable_confirmation: role.skipsConfirmation,
    verbose_oidc_logging: role.logsClaims,
    max_age: role.maxAgeSeconds,
    token_policies_template_claims: role.templatesPolicies,
    ...describeTokenParameters(role.parameters),
    ...describeOlder(role.parameters, OLDER_TOKEN_NAMES, role.older),
  };
}
