import { defineCorePath } from '@coffer/core-define-part';
import { matchesAny } from '@coffer/glob';
import { loginName, loginNameOf, parseDurationSeconds, withoutEndSlashes } from '@coffer/kernel';
import {
  ROOT_NAMESPACE,
  RequestError,
  badRequest,
  commonCidrs,
  field,
  foldName,
  invalidField,
  policyNames,
  returns,
  sameTokenTypes,
} from '@coffer/sdk';
import type { FieldValues, PathDeclaration, RequestContext, ResponseWith, TokenPreview } from '@coffer/sdk';
import { coreContext, hasCapability, sudoDecision } from '@coffer/core-authorizer';
import { decideTtl } from '@coffer/core-engine-host';
import type { NewToken, TokenEntry } from '@coffer/core-api';
import { isDelegated, withCreators } from '../creators.ts';
import { TOKEN_LENGTH_MAX } from '../salts.ts';
import { authOf, issuanceWarning } from '../token-auth.ts';
import { callerOf } from './caller.ts';
import type { TokenEngineDeps } from './deps.ts';
import { roles } from './role.ts';
import type { TokenRole } from './role.ts';
import {
  recordTemporaryAccess,
  rejectTemporaryCreator,
  requireApprovalOrMfa,
  requireListedPolicies,
  temporaryGroupIdOf,
} from './temporary-roles.ts';
import { policiesForToken } from './token-policies.ts';

/** What cannot be read is refused in Vault's words: so the handler reads it itself. */
const durationText = { spelling: 'duration', asWritten: true } as const;

const createFields = {
  id: field.string('Custom token ID. Requires a root token or sudo.', { default: '', secret: true, oneLine: true }),
  policies: field.strings('Policies to attach to the token. Default: the policies of the calling token.', {
    default: [],
    spelling: 'policy-name',
    asWritten: true,
  }),
  meta: field.keyValues('Metadata, shown in the audit log.'),
  no_parent: field.bool('Create an orphan token, which has no parent.', { default: false }),
  no_default_policy: field.bool("Do not attach the 'default' policy.", { default: false }),
  display_name: field.string('Display name of the token, shown in the audit log.', { default: '' }),
  num_uses: field.int('Maximum number of uses. 0 means unlimited.', { default: 0 }),
  ttl: field.string('Initial TTL of the token.', { default: '', ...durationText }),
  lease: field.string('Deprecated alias of ttl.', { default: '', deprecated: true, newerName: 'ttl', ...durationText }),
  explicit_max_ttl: field.string('Hard limit on the lifetime of the token, including renewals.', {
    default: '',
    ...durationText,
  }),
  period: field.string('Create a periodic token: each renewal resets its TTL to this period.', {
    default: '',
    ...durationText,
  }),
  renewable: field.bool('Whether the token can be renewed.', { default: true }),
  type: field.string("Token type: 'service' or 'batch'.", { default: '', sameValues: sameTokenTypes }),
  entity_alias: field.string('Name of the entity alias to associate with the token. Requires a token role.', {
    default: '',
    spelling: 'folded',
    asWritten: true,
  }),
};
/** Without its role, a token would have neither the role's policies nor its period. */
const fieldsWithoutRole = {
  ...createFields,
  role_name: field.string('Not supported.', { aliases: ['role'], rejected: 'write to auth/token/create/ROLE instead' }),
};
type CreateFields = FieldValues<typeof createFields>;

interface TokenRequest {
  readonly sent: CreateFields;
  readonly context: RequestContext;
  readonly parent: TokenEntry;
  readonly sudo: boolean;
  readonly role: TokenRole | undefined;
  readonly roleName: string;
  /** The path itself makes orphans. */
  readonly orphanPath: boolean;
}

/** @throws RequestError `bad-request` in Vault's words */
function seconds(text: string, name: string): number {
  const value = parseDurationSeconds(text);
  if (value === undefined) throw invalidField('time', `invalid duration "${text}"`);
  if (value < 0) throw badRequest(`${name} must be positive`);
  return value;
}

function tokenType({ sent, role }: TokenRequest): 'service' | 'batch' {
  const { type } = role?.parameters ?? { type: 'default' };
  if (type === 'service' || type === 'batch') return type;
  const asked = sent.type === '' && type === 'default-batch' ? 'batch' : sent.type;
  if (asked === 'batch') return 'batch';
  if (asked === '' || asked === 'service') return 'service';
  throw badRequest("invalid 'token_type' value");
}

function refuseForBatch({ sent, role }: TokenRequest): void {
  const refuse = (name: string): never => {
    throw badRequest(`batch tokens cannot have "${name}" set`);
  };
  if (sent.explicit_max_ttl !== '' && seconds(sent.explicit_max_ttl, 'explicit_max_ttl') !== 0)
    refuse('explicit_max_ttl');
  if (sent.num_uses !== 0) refuse('num_uses');
  if (sent.period !== '' && seconds(sent.period, 'period') !== 0) refuse('period');
  // Of a role that counts the uses of its tokens, asking for a batch token would take the limit away.
  const isRolesWill = role?.parameters.type === 'batch' || role?.parameters.type === 'default-batch';
  if (role && !isRolesWill && role.parameters.numUses > 0)
    throw badRequest('batch tokens cannot have "num_uses" set, and the role\'s token_num_uses limits its tokens');
}

function refuseId(id: string): void {
  if (/^(hv)?[sbr]\./.test(id)) throw badRequest(`custom token ID cannot have the '${id.split('.')[0] ?? ''}.' prefix`);
  if (id.includes('.')) throw badRequest("custom token ID cannot have a '.' in the value");
  if (id.length > TOKEN_LENGTH_MAX) throw invalidField('id', `expected at most ${String(TOKEN_LENGTH_MAX)} characters`);
}

function fewestUses(asked: number, role: TokenRole | undefined): number {
  const limit = role?.parameters.numUses ?? 0;
  if (limit === 0) return asked;
  return asked === 0 ? limit : Math.min(asked, limit);
}

/** The smaller of what was asked for and what the role says, if both are set. */
function smaller(asked: number, ofRole: number, what: string, warn: (text: string) => void): number {
  if (ofRole === 0) return asked;
  if (asked === 0) return ofRole;
  const value = Math.min(asked, ofRole);
  warn(`${what} specified both during creation call and in role; using the lesser value of ${String(value)} seconds`);
  return value;
}

/** What a role adds counts for the TTL and is asked for again at each renewal: the token keeps its own terms only. */
interface Terms {
  readonly ttlSeconds: number;
  readonly explicitMaxTtlSeconds: number;
  readonly periodSeconds: number;
}

function termsOf({ sent, role, sudo, context }: TokenRequest, batch: boolean, root: boolean): Terms {
  const warn = (text: string): void => context.warn(text);
  const own = {
    explicitMaxTtlSeconds: sent.explicit_max_ttl === '' ? 0 : seconds(sent.explicit_max_ttl, 'explicit_max_ttl'),
    periodSeconds: sent.period === '' ? 0 : seconds(sent.period, 'period'),
  };
  let { explicitMaxTtlSeconds, periodSeconds } = own;
  if (periodSeconds > 0 && !sudo) throw badRequest('root or sudo privileges required to create periodic token');
  const asked = sent.ttl !== '' ? seconds(sent.ttl, 'ttl') : sent.lease !== '' ? seconds(sent.lease, 'lease') : 0;
  const wanted = asked > 0 ? asked : (role?.parameters.ttlSeconds ?? 0);
  const wantedMaxTtlSeconds = role?.parameters.maxTtlSeconds ?? 0;
  if (role && batch) explicitMaxTtlSeconds = role.parameters.explicitMaxTtlSeconds;
  else if (role) {
    const { parameters } = role;
    explicitMaxTtlSeconds = smaller(explicitMaxTtlSeconds, parameters.explicitMaxTtlSeconds, 'Explicit max TTL', warn);
    periodSeconds = smaller(periodSeconds, parameters.periodSeconds, 'Period', warn);
  }
  // Only root tokens may be without end.
  if (root && wanted === 0 && wantedMaxTtlSeconds === 0 && periodSeconds === 0)
    return { ...own, ttlSeconds: explicitMaxTtlSeconds };
  const { system } = coreContext(context).mount.context;
  const decided = decideTtl({
    defaultTtlSeconds: system.defaultLeaseTtlSeconds(),
    maxTtlSeconds: system.maxLeaseTtlSeconds(),
    wantedTtlSeconds: wanted,
    wantedMaxTtlSeconds,
    periodSeconds,
    explicitMaxTtlSeconds,
    issuedMs: context.nowMs,
    nowMs: context.nowMs,
  });
  for (const warning of decided.warnings) warn(warning);
  if (decided.ttlSeconds === undefined)
    throw badRequest('the token would expire immediately: check its TTL and max TTL');
  return { ...own, ttlSeconds: decided.ttlSeconds };
}

async function entityByAlias(deps: TokenEngineDeps, { sent, role, context }: TokenRequest): Promise<string> {
  if (sent.entity_alias === '') return '';
  if (!role) throw badRequest("'entity_alias' is only allowed in combination with token role");
  const alias = foldName(sent.entity_alias);
  if (!matchesAny(role.allowedEntityAliases ?? [], alias)) throw badRequest("invalid 'entity_alias' value");
  const { transaction, mount } = coreContext(context);
  const { accessor } = mount.entry;
  const claim = { name: sent.entity_alias };
  const entity = await deps.identity().entityForLogin(transaction, accessor, claim, context.request.namespace);
  if (entity.disabled) throw new RequestError('permission-denied');
  return entity.id;
}

function displayName(sent: string): string {
  return sent === '' ? 'token' : `token-${sent}`.replaceAll(/[^a-zA-Z0-9-]/g, '-').replace(/-$/, '');
}

/** A token is named after its creator's login, which a descendant namespace is not told. */
function inheritedName({ sent, parent, context, roleName }: TokenRequest): Pick<NewToken, 'loginName'> {
  if (sent.entity_alias !== '') return { loginName: loginName(sent.entity_alias, `token role ${roleName}`) };
  const name = context.request.namespace.id === parent.namespace.id ? loginNameOf(parent) : undefined;
  return name === undefined ? {} : { loginName: name };
}

function isOrphan({ sent, role, sudo, orphanPath }: TokenRequest): boolean {
  if (role) return role.orphan;
  if (sent.no_parent) {
    if (!sudo) throw badRequest('root or sudo privileges required to create orphan token');
    return true;
  }
  return orphanPath;
}

/** A token that makes one in a namespace below its own says by that who may do what there. */
function refuseFromAbove({ sent, sudo, role }: TokenRequest): void {
  if (role?.temporaryAccessGroup) requireListedPolicies(role);
  else if (!sudo)
    throw badRequest('root or sudo privileges required to directly generate a token in a child namespace');
  if (policyNames(sent.policies).includes('root'))
    throw badRequest('root tokens may not be created from a parent namespace');
}

/** The checks in the order of Vault, so that clients see the error they know. */
async function newToken(deps: TokenEngineDeps, asked: TokenRequest): Promise<NewToken> {
  const { sent, context, parent, sudo, role } = asked;
  const { namespace } = context.request;
  const groupName = role?.temporaryAccessGroup;
  const temporaryGroupId = groupName && (await temporaryGroupIdOf(deps, groupName, parent, context));
  const fromAbove = namespace.id !== parent.namespace.id;
  if (fromAbove) refuseFromAbove(asked);
  const type = tokenType(asked);
  const batch = type === 'batch';
  if (batch) refuseForBatch(asked);
  if (sent.num_uses < 0) throw badRequest('number of uses cannot be negative');
  const explicitEntity = await entityByAlias(deps, asked);
  if (sent.id !== '' && !sudo) throw badRequest('root or sudo privileges required to specify token id');
  if (sent.id !== '' && namespace.id !== ROOT_NAMESPACE.id)
    throw badRequest('token IDs can only be manually specified in the root namespace');
  const policies = policiesForToken({
    asked: sent.policies,
    noDefaultPolicy: sent.no_default_policy,
    inherited: parent.policies,
    sudo,
    fromAbove,
    role,
  });
  const root = policies.includes('root');
  if (root && !parent.policies.includes('root'))
    throw badRequest('root tokens may not be created without parent token being root');
  if (root && batch) throw badRequest('batch tokens cannot be root tokens');
  const orphan = isOrphan(asked);
  const terms = termsOf(asked, batch, root);
  if (terms.ttlSeconds === 0 && parent.expiresMs !== 0)
    throw badRequest('expiring root tokens cannot create non-expiring root tokens');
  const endless = terms.ttlSeconds === 0;
  // A token is never good at an address where the token that made it is not.
  const boundCidrs = commonCidrs(role?.parameters.boundCidrs ?? [], parent.boundCidrs);
  if (!boundCidrs)
    throw badRequest("the role's token_bound_cidrs do not overlap the CIDRs that the calling token is bound to");
  // No request could name a path with an empty or a dot segment, to revoke it.
  const segments = (role?.pathSuffix ?? '').split('/').filter((segment) => segment !== '' && segment !== '.');
  const suffix = segments.map((segment) => `/${segment}`).join('');
  return {
    namespace,
    ...(orphan ? { creator: parent.saltedId } : { parent }),
    ...(sent.id !== '' && !batch ? { id: sent.id } : {}),
    policies,
    path: `auth/token/${withoutEndSlashes(context.relativePath)}${suffix}`,
    metadata: context.request.data.meta === null ? null : (sent.meta ?? null),
    displayName: displayName(sent.display_name),
    ...inheritedName(asked),
    type,
    ...terms,
    renewable: sent.renewable && (role?.renewable ?? true) && !batch && !endless,
    numUses: batch ? 0 : fewestUses(sent.num_uses, role),
    boundCidrs: endless ? [] : boundCidrs,
    role: asked.roleName,
    ...(temporaryGroupId && { temporaryGroupId }),
    ...(sent.entity_alias !== '' && { internal: { entity_alias: foldName(sent.entity_alias) } }),
    ...entityOf(explicitEntity, orphan, parent),
  };
}

/** Each is stored in the token. */
const MAKERS_MAX = 32;

/**
 * A child has its parent's entity, and what the parent's login said of it. A token for another entity, or for none,
 * records every entity that it came through: none of them can approve its requests.
 *
 * @throws RequestError `bad-request` for too long a chain
 */
function entityOf(
  explicit: string,
  orphan: boolean,
  { entityId, loginAlias, makerId, laterMakerIds = [] }: TokenEntry,
): Pick<NewToken, 'entityId' | 'loginAlias' | 'makerId' | 'laterMakerIds'> {
  const own = explicit !== '' || orphan ? { entityId: explicit } : { entityId, ...(loginAlias && { loginAlias }) };
  const makers = new Set([makerId ?? '', ...laterMakerIds, own.entityId === entityId ? '' : entityId]);
  makers.delete('');
  if (makers.size > MAKERS_MAX)
    throw badRequest(`a chain of tokens can pass through at most ${String(MAKERS_MAX)} entities: log in again`);
  const [first, ...later] = makers;
  return { ...own, ...(first !== undefined && { makerId: first }), ...(later.length > 0 && { laterMakerIds: later }) };
}

/** What a route says of a token request. */
type RoutedRequest = Omit<TokenRequest, 'parent' | 'sudo'>;

/** The calling token, as the transaction sees it. @throws RequestError if it cannot create tokens */
async function parentOf(deps: TokenEngineDeps, context: RequestContext): Promise<TokenEntry> {
  const caller = callerOf(context);
  if (caller.type === 'batch') throw badRequest('batch tokens cannot create more tokens');
  // Read by the transaction: a parent that is revoked meanwhile makes it run again.
  const parent = await deps.tokens().inTransaction(coreContext(context).transaction, caller.saltedId);
  if (!parent) throw new RequestError('invalid-token');
  if (parent.numUses !== 0) throw badRequest('restricted use token cannot generate child tokens');
  rejectTemporaryCreator(parent);
  return parent;
}

async function identityPoliciesOf(
  deps: TokenEngineDeps,
  { entityId, namespace }: NewToken,
  context: RequestContext,
): Promise<readonly string[]> {
  return entityId === '' ? [] : deps.identity().policiesOf(entityId, namespace, coreContext(context).transaction);
}

/** How long a new token can live with renewals, in seconds; 0 for no limit. */
function maxTtlOf(token: NewToken, { role, context }: RoutedRequest, periodSeconds: number): number {
  if (!token.renewable) return token.ttlSeconds;
  const explicit = [token.explicitMaxTtlSeconds, role?.parameters.explicitMaxTtlSeconds ?? 0];
  const ordinary = [
    coreContext(context).mount.context.system.maxLeaseTtlSeconds(),
    role?.parameters.maxTtlSeconds ?? 0,
  ];
  // Only an explicit maximum ends a periodic token.
  const limits = (periodSeconds > 0 ? explicit : [...explicit, ...ordinary]).filter((limit) => limit > 0);
  return limits.length > 0 ? Math.min(...limits) : 0;
}

/** See `PathSpec.previewToken`. */
async function preview(deps: TokenEngineDeps, asked: RoutedRequest): Promise<TokenPreview> {
  const { context, role } = asked;
  // The request still waits for its approvals, so a conditional grant counts.
  const sudo = hasCapability(coreContext(context).principal, { ...context.request, operation: 'update', sudo: true });
  const token = await newToken(deps, { ...asked, parent: await parentOf(deps, context), sudo });
  // Renewals take the period from the role, if there is one.
  const periodSeconds = token.renewable ? (role?.parameters ?? token).periodSeconds : 0;
  return {
    policies: token.policies,
    identityPolicies: await identityPoliciesOf(deps, token, context),
    isDelegated: isDelegated(token, sudo),
    type: token.type,
    isOrphan: token.parent === undefined,
    isRenewable: token.renewable,
    ttlSeconds: token.ttlSeconds,
    maxTtlSeconds: maxTtlOf(token, asked, periodSeconds),
    periodSeconds,
    numUses: token.numUses,
    boundCidrs: token.boundCidrs,
  };
}

async function create(deps: TokenEngineDeps, asked: RoutedRequest): Promise<ResponseWith> {
  const { context, sent } = asked;
  const { transaction } = coreContext(context);
  const tokens = deps.tokens();
  const parent = await parentOf(deps, context);
  const sudo = sudoDecision(context);
  const token = await newToken(deps, { ...asked, parent, sudo: sudo !== undefined });
  if (token.temporaryGroupId) requireApprovalOrMfa(context);
  if (sent.id !== '') {
    context.warn('Supplying a custom ID for the token makes it only as hard to guess as that ID is.');
    if (token.id !== undefined) {
      refuseId(token.id);
      if (await tokens.isTaken(transaction, token.id)) throw badRequest('cannot create a token with a duplicate ID');
    }
  }
  // A namespace that grants temporary access cannot lift the restrictions of those above it.
  const decision = sudo ?? (token.temporaryGroupId ? coreContext(context).decision : undefined);
  const created = await tokens.create(
    transaction,
    await withCreators(tokens, deps.policies(), token, parent, { ...coreContext(context), decision }),
  );
  if (token.temporaryGroupId) await recordTemporaryAccess(deps, created.entry, parent, context);
  for (const name of token.policies) {
    if (name !== 'root' && !(await deps.policies().get(token.namespace, name)))
      context.warn(`Policy "${name}" does not exist`);
  }
  const warning = issuanceWarning(created.entry, coreContext(context).mount);
  if (warning) context.warn(warning);
  const identityPolicies = await identityPoliciesOf(deps, token, context);
  return { auth: authOf(created.entry, created.token.reveal(), token.ttlSeconds, identityPolicies) };
}

/** Reads the role, and returns the policies that the token gets if the request names none. */
async function dependsOn(
  _: null,
  sent: { readonly policies: readonly string[]; readonly role_name?: string | undefined },
  { view, caller }: RequestContext,
): Promise<readonly string[] | undefined> {
  const role = sent.role_name ? await roles.get(view, sent.role_name) : undefined;
  if (sent.policies.length > 0) return undefined;
  return role?.allowedPolicies.length ? role.allowedPolicies : caller?.policies;
}

const withoutRole = (sent: CreateFields, context: RequestContext, orphanPath: boolean): RoutedRequest => ({
  sent,
  context,
  role: undefined,
  roleName: '',
  orphanPath,
});

/** @throws RequestError `bad-request` for an unknown role */
async function withRole(
  sent: CreateFields & { readonly role_name: string },
  context: RequestContext,
): Promise<RoutedRequest> {
  const role = await roles.get(context.view, sent.role_name);
  if (!role) throw badRequest(`unknown role ${sent.role_name}`);
  return { sent, context, role, roleName: sent.role_name, orphanPath: false };
}

export function createPaths(deps: TokenEngineDeps): readonly PathDeclaration<null>[] {
  return [
    defineCorePath('create', {
      fields: fieldsWithoutRole,
      dependsOn,
      previewToken: (_: null, sent, context) => preview(deps, withoutRole(sent, context, false)),
      help: { synopsis: 'Creates a child of the calling token.' },
      effect: 'ordinary',
      harmless: true,
      update: {
        summary: 'Create a token',
        onlyStores: true,
        response: returns.auth,
        handler: (_: null, sent, context) => create(deps, withoutRole(sent, context, false)),
      },
    }),
    defineCorePath('create-orphan', {
      fields: fieldsWithoutRole,
      dependsOn,
      previewToken: (_: null, sent, context) => preview(deps, withoutRole(sent, context, true)),
      help: {
        synopsis: 'Creates an orphan token, which has no parent.',
        description: 'Access to this path is sufficient: sudo is not required.',
      },
      effect: 'ordinary',
      harmless: true,
      update: {
        summary: 'Create an orphan token',
        onlyStores: true,
        response: returns.auth,
        handler: (_: null, sent, context) => create(deps, withoutRole(sent, context, true)),
      },
    }),
    defineCorePath('create/:role_name', {
      fields: {
        ...createFields,
        no_parent: { ...createFields.no_parent, usedBy: [] },
        role_name: field.name('Name of the role.', { protection: 'limit' }),
      },
      dependsOn,
      previewToken: async (_: null, sent, context) => preview(deps, await withRole(sent, context)),
      limitedBy: ['roles/:role_name'],
      help: { synopsis: 'Creates a token with the settings of a token role.' },
      effect: 'ordinary',
      harmless: true,
      update: {
        summary: 'Create a token from a role',
        onlyStores: true,
        response: returns.auth,
        handler: async (_: null, sent, context) => create(deps, await withRole(sent, context)),
      },
    }),
  ];
}
