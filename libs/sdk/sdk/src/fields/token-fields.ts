import { field } from './field.ts';
import type { FieldValues } from './field.ts';
import type { SystemView } from '../engine.ts';
import { badRequest, invalidField } from '../errors.ts';
import type { RequestedTokenType, TokenParameters } from './token-parameters.ts';
import { NO_TOKEN_PARAMETERS } from './token-parameters.ts';
import { parseCidr, shortCidr } from './cidr.ts';
import { policyName } from '../paths/spelling.ts';

/** Types of tokens that come to the same, of roles and of mounts. */
export const sameTokenTypes = [
  ['batch', 'default-batch'],
  ['service', 'default-service', 'default', ''],
] as const;

/** The `token_*` fields of every login role; spread them into a path's `fields`. */
export const tokenFields = {
  alias_metadata: field.keyValues('Custom metadata for the entity alias that a first login creates.', {
    display: { name: 'Alias Metadata', group: 'Tokens' },
  }),
  token_bound_cidrs: field.commaStrings(
    'Comma-separated CIDR blocks from which clients may log in and use their tokens.',
    {
      spelling: 'cidr',
      asWritten: true,
      display: { name: "Generated Token's Bound CIDRs", group: 'Tokens' },
    },
  ),
  token_explicit_max_ttl: field.duration(
    'Hard limit on the lifetime of issued tokens, including periodic ones. Renewal cannot extend it.',
    {
      display: { name: "Generated Token's Explicit Maximum TTL", group: 'Tokens' },
    },
  ),
  token_max_ttl: field.duration(
    'Maximum lifetime of issued tokens, including renewals. Defaults to the maximum TTL of the mount.',
    {
      defaultsToMount: true,
      overriddenBy: ['token_period', 'period'],
      display: { name: "Generated Token's Maximum TTL", group: 'Tokens' },
    },
  ),
  token_no_default_policy: field.bool("Omits the 'default' policy from issued tokens.", {
    display: { name: "Do Not Attach 'default' Policy To Generated Tokens", group: 'Tokens' },
  }),
  token_num_uses: field.int('Number of times that an issued token may be used; 0 means unlimited.', {
    display: { name: 'Maximum Uses of Generated Tokens', group: 'Tokens' },
  }),
  token_period: field.duration(
    'Issues periodic tokens: each renewal resets the TTL to this value, and token_max_ttl does not apply.',
    {
      display: { name: "Generated Token's Period", group: 'Tokens' },
    },
  ),
  token_policies: field.commaStrings('Comma-separated policies to attach to issued tokens.', {
    spelling: 'policy-name',
    asWritten: true,
    display: { name: "Generated Token's Policies", group: 'Tokens' },
  }),
  token_strictly_bind_ip: field.bool('Binds each issued token to the IP address of its login.', {
    display: { name: 'Strictly Bind IP', group: 'Tokens' },
  }),
  token_ttl: field.duration('Initial TTL of issued tokens. Defaults to the default TTL of the mount.', {
    defaultsToMount: true,
    overriddenBy: ['token_period', 'period'],
    display: { name: "Generated Token's Initial TTL", group: 'Tokens' },
  }),
  token_type: field.string("Type of issued tokens: 'service', 'batch' or 'default'.", {
    sameValues: sameTokenTypes,
    display: { name: "Generated Token's Type", group: 'Tokens' },
  }),
} as const;

const TOKEN_TYPES: ReadonlySet<string> = new Set(['', 'default', 'service', 'batch']);

/**
 * The role's former values, with the fields that were sent in place of them. Names of policies stay as they were sent,
 * and are shown so: `policyNames` is for code that judges by them or makes a token.
 *
 * @throws RequestError `bad-request` for a type, number or CIDR block that does not fit
 */
export function applyTokenFields(
  sent: FieldValues<typeof tokenFields>,
  before: TokenParameters = NO_TOKEN_PARAMETERS,
): TokenParameters {
  for (const cidr of sent.token_bound_cidrs ?? []) {
    // As Vault reads it, a text with a slash that is no block is the path of a UNIX socket: no address lies in it, so
    // nobody is let in by it.
    if (!parseCidr(cidr) && !cidr.includes('/'))
      throw invalidField('token_bound_cidrs', `"${cidr}" is not an IP address or CIDR block`);
  }
  const { token_type: type } = sent;
  if (type !== undefined && !TOKEN_TYPES.has(type)) throw badRequest(`invalid 'token_type' value "${type}"`);
  const aliasMetadata = sent.alias_metadata ?? before.aliasMetadata;
  const after: TokenParameters = {
    ...(aliasMetadata && { aliasMetadata }),
    boundCidrs: sent.token_bound_cidrs?.map(shortCidr) ?? before.boundCidrs,
    explicitMaxTtlSeconds: sent.token_explicit_max_ttl ?? before.explicitMaxTtlSeconds,
    maxTtlSeconds: sent.token_max_ttl ?? before.maxTtlSeconds,
    noDefaultPolicy: sent.token_no_default_policy ?? before.noDefaultPolicy,
    numUses: sent.token_num_uses ?? before.numUses,
    periodSeconds: sent.token_period ?? before.periodSeconds,
    policies: sent.token_policies?.filter((name) => name !== '') ?? before.policies,
    strictlyBindIp: sent.token_strictly_bind_ip ?? before.strictlyBindIp,
    ttlSeconds: sent.token_ttl ?? before.ttlSeconds,
    type: type === undefined ? before.type : type === '' ? 'default' : (type as RequestedTokenType),
  };
  if (after.numUses < 0) throw badRequest("'token_num_uses' cannot be negative");
  if (after.strictlyBindIp && after.boundCidrs.length > 0)
    throw badRequest("'token_strictly_bind_ip' conflicts with 'token_bound_cidrs'; set only one");
  if (after.maxTtlSeconds > 0 && after.ttlSeconds > after.maxTtlSeconds)
    throw badRequest("'token_ttl' cannot be greater than 'token_max_ttl'");
  if (after.type === 'batch' || after.type === 'default-batch') {
    if (after.periodSeconds > 0)
      throw badRequest("'token_type' cannot be 'batch' or 'default_batch' when set to generate periodic tokens");
    if (after.numUses > 0)
      throw badRequest(
        "'token_type' cannot be 'batch' or 'default_batch' when set to generate tokens with limited use count",
      );
  }
  return after;
}

/** Tells that tokens will live no longer than their mount lets them, whatever the role says. */
export function warnOfMaxTtl(
  { maxTtlSeconds }: TokenParameters,
  system: SystemView,
  warn: (text: string) => void,
): void {
  if (maxTtlSeconds > system.maxLeaseTtlSeconds())
    warn(
      "token_max_ttl is greater than the system or backend mount's maximum TTL value; issued tokens' max TTL value will be truncated",
    );
}

/** The same fields, as reading a role shows them. */
export function describeTokenParameters(parameters: TokenParameters): Record<string, unknown> {
  return {
    alias_metadata: parameters.aliasMetadata ?? {},
    token_bound_cidrs: parameters.boundCidrs,
    token_explicit_max_ttl: parameters.explicitMaxTtlSeconds,
    token_max_ttl: parameters.maxTtlSeconds,
    token_no_default_policy: parameters.noDefaultPolicy,
    token_num_uses: parameters.numUses,
    token_period: parameters.periodSeconds,
    token_policies: parameters.policies,
    token_strictly_bind_ip: parameters.strictlyBindIp,
    token_ttl: parameters.ttlSeconds,
    token_type: parameters.type,
  };
}

/**
 * Which fields of a role were last written under an older name (`policies` for `token_policies`): reading shows these
 * under both, as the value of either.
 *
 * @param names the newer name of each older one
 * @param before what this returned when the role was written before
 */
export function deprecatedFields(
  sent: Readonly<Record<string, unknown>>,
  names: Readonly<Record<string, string>>,
  before: readonly string[] = [],
): readonly string[] {
  return Object.entries(names)
    .filter(([older, newer]) => sent[older] !== undefined || (sent[newer] === undefined && before.includes(older)))
    .map(([older]) => older);
}

/** What `deprecatedFields` returned, as reading shows it: the older names with the values of the newer ones. */
export function describeOlder(
  parameters: TokenParameters,
  names: Readonly<Record<string, string>>,
  older: readonly string[] = [],
): Record<string, unknown> {
  const shown = describeTokenParameters(parameters);
  const again = Object.entries(names).filter(([name]) => older.includes(name));
  return Object.fromEntries(again.map(([name, newer]) => [name, shown[newer]]));
}

/** Names of policies as they are given to tokens (`policyName`), without empty and double ones, sorted. */
export function policyNames(names: readonly string[]): readonly string[] {
  return [...new Set(names.map(policyName).filter((name) => name !== ''))].sort();
}
