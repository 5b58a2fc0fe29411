import { isCorrupt } from '@coffer/kernel';
import {
  applyTokenFields,
  badRequest,
  definePath,
  deprecatedFields,
  describeOlder,
  describeTokenParameters,
  field,
  fieldPath,
  listPath,
  parseCidr,
  policyNames,
  restrictionOf,
  returns,
  tokenFields,
  warnOfMaxTtl,
} from '@coffer/sdk';
import type {
  FieldValues,
  OtherPath,
  PathDeclaration,
  RequestContext,
  Response,
  RoutedRequest,
  TokenParameters,
} from '@coffer/sdk';
import type { AppRole } from './approle.ts';
import { roleKey, roles } from './role.ts';
import type { Role } from './role.ts';
import { roleIdResponse } from './responses.ts';

const roleFields = {
  role_name: field.lowerCaseString('Name of the role.', { default: '', word: true }),
  role_id: field.string('Role ID. The server generates one if omitted.', {
    spelling: 'folded',
    asWritten: true,
  }),
  bind_secret_id: field.bool('Whether a login requires a secret ID. Defaults to true.'),
  local_secret_ids: field.bool(
    'Whether secret IDs are local to this cluster. Can only be set when the role is created.',
    { usedBy: ['update'] },
  ),
  secret_id_bound_cidrs: field.commaStrings('CIDR blocks from which secret IDs may be used.', {
    spelling: 'cidr',
    asWritten: true,
  }),
  secret_id_num_uses: field.int('Number of times that a secret ID may be used; 0 means unlimited.'),
  secret_id_ttl: field.duration('TTL of secret IDs; 0 means that they never expire.'),
  check_policies_on_renewal: field.bool(
    'Reject the renewal of a token that has a policy which the role has lost. Only false turns this off.',
  ),
  policies: field.commaStrings('Deprecated: use token_policies.', {
    deprecated: true,
    newerName: 'token_policies',
    spelling: 'policy-name',
  }),
  period: field.duration('Deprecated: use token_period.', { deprecated: true, newerName: 'token_period' }),
  bound_cidr_list: field.commaStrings('Deprecated: use secret_id_bound_cidrs.', {
    spelling: 'cidr',
    asWritten: true,
    deprecated: true,
    newerName: 'secret_id_bound_cidrs',
  }),
  ...tokenFields,
};

type RoleFields = FieldValues<typeof roleFields>;

/** The newer name of each older one. */
const NEWER = { policies: 'token_policies', period: 'token_period' } as const;

/** @throws RequestError */
export function checkCidrs(cidrs: readonly string[]): readonly string[] {
  for (const cidr of cidrs)
    if (!cidr.includes('/') || !parseCidr(cidr))
      throw badRequest(`failed to validate CIDR blocks: invalid CIDR address: ${cidr}`);
  return cidrs;
}

function newRole(engine: AppRole, name: string): Omit<Role, 'parameters'> {
  const { random } = engine.mount;
  return {
    name,
    roleId: random.uuid(),
    bindSecretId: true,
    localSecretIds: false,
    secretIdBoundCidrs: null,
    secretIdNumUses: 0,
    secretIdTtlSeconds: 0,
    secretIdSalt: random.uuid(),
  };
}

/** The `default-` token types have a meaning only for mounts. */
function withPlainType(fields: RoleFields, warnings: string[]): RoleFields {
  const type = /^default-(service|batch)$/.exec(fields.token_type ?? '')?.[1];
  if (type === undefined) return fields;
  warnings.push(`default-${type} has no useful meaning; adjusting to ${type}`);
  return { ...fields, token_type: type };
}

function applyFields(engine: AppRole, fields: RoleFields, before: Role | undefined): Role {
  const name = roleKey(fields.role_name);
  if (fields.role_id === '')
    throw badRequest('invalid role_id: it cannot be empty; omit it to have one generated', 'role_id');
  const base = before ?? newRole(engine, name);
  const cidrs = restrictionOf(fields.secret_id_bound_cidrs, fields.bound_cidr_list);
  const role: Role = {
    ...base,
    roleId: fields.role_id ?? base.roleId,
    bindSecretId: fields.bind_secret_id ?? base.bindSecretId,
    localSecretIds: fields.local_secret_ids ?? base.localSecretIds,
    secretIdBoundCidrs: cidrs === undefined ? base.secretIdBoundCidrs : checkCidrs(cidrs),
    secretIdNumUses: fields.secret_id_num_uses ?? base.secretIdNumUses,
    secretIdTtlSeconds: fields.secret_id_ttl ?? base.secretIdTtlSeconds,
    renewalChecksPolicies: fields.check_policies_on_renewal ?? base.renewalChecksPolicies,
    parameters: applyTokenFields(
      {
        ...fields,
        token_policies: fields.token_policies ?? (fields.policies && policyNames(fields.policies)),
        token_period: restrictionOf(fields.token_period, fields.period),
      },
      before?.parameters,
    ),
    older: deprecatedFields(fields, NEWER, before?.older),
  };
  if (before && before.localSecretIds !== role.localSecretIds)
    throw badRequest('local_secret_ids can only be modified during role creation', 'local_secret_ids');
  if (role.secretIdNumUses < 0) throw badRequest('secret_id_num_uses cannot be negative', 'secret_id_num_uses');
  return role;
}

const describe = (role: Role) => ({
  bind_secret_id: role.bindSecretId,
  local_secret_ids: role.localSecretIds,
  secret_id_bound_cidrs: role.secretIdBoundCidrs,
  secret_id_num_uses: role.secretIdNumUses,
  secret_id_ttl: role.secretIdTtlSeconds,
  ...(role.renewalChecksPolicies !== undefined && { check_policies_on_renewal: role.renewalChecksPolicies }),
  ...describeTokenParameters(role.parameters),
  ...describeOlder(role.parameters, NEWER, role.older),
});

export const rolesPath = listPath('role', roles, 'Lists the roles.', 'List the roles');

const settingsResponse = returns.settings(roleFields, ['role_name', 'role_id', 'bound_cidr_list']);

export const rolePath = definePath('role/:role_name', {
  fields: roleFields,
  help: { synopsis: 'Creates, reads, updates and deletes a role.' },
  otherPaths: pathsOfSentFields,
  // hvac sends this name, possibly alone, and Vault ignores it too.
  toleratedParameters: () => ['enable_local_secret_ids'],
  exists: (_: AppRole, fields, { view }) => roles.has(view, roleKey(fields.role_name)),
  read: {
    summary: 'Read a role',
    response: settingsResponse,
    handler: async (_: AppRole, fields, { view }) => {
      const role = await roles.get(view, roleKey(fields.role_name));
      return role && { data: describe(role) };
    },
  },
  update: {
    summary: 'Create or update a role',
    response: returns.empty,
    handler: async (engine: AppRole, fields, { view, warn }) => {
      const warnings: string[] = [];
      const before = await roles.get(view, roleKey(fields.role_name));
      const role = applyFields(engine, withPlainType(fields, warnings), before);
      warnOfMaxTtl(role.parameters, engine.mount.system, (text) => warnings.push(text));
      await engine.putRole(view, role, warn);
      return { warnings };
    },
  },
  delete: {
    summary: 'Delete a role with its secret IDs, and end its tokens',
    response: returns.empty,
    checkLogged: () =>
      "Coffer ends the role's tokens, which outlive it in Vault. If a script then creates it again, update it instead",
    handler: async (engine: AppRole, fields, { view }): Promise<undefined> => {
      try {
        const role = await roles.get(view, roleKey(fields.role_name));
        if (role) await engine.deleteRole(view, role);
      } catch (error) {
        if (!isCorrupt(error)) throw error;
        // Its remaining secret IDs are unusable without its salt, which a new role does not get.
        roles.delete(view, roleKey(fields.role_name));
      }
    },
  },
});

export const roleIdPath = definePath('role/:role_name/role-id', {
  fields: { role_name: roleFields.role_name, role_id: roleFields.role_id },
  help: { synopsis: 'Reads and sets the role ID of a role.' },
  onFullDisk: 'reserve',
  read: {
    summary: 'Read the role ID',
    response: roleIdResponse,
    handler: async (_: AppRole, fields, { view }) => {
      const role = await roles.get(view, roleKey(fields.role_name));
      return role && { data: { role_id: role.roleId } };
    },
  },
  update: {
    summary: 'Set the role ID',
    response: returns.empty,
    handler: async (engine: AppRole, fields, { view, warn }): Promise<undefined> => {
      const role = await engine.knownRole(view, fields.role_name);
      if (!fields.role_id) throw badRequest('missing role_id');
      await engine.putRole(view, { ...role, roleId: fields.role_id }, warn);
    },
  },
});

/** One field of a role, with an endpoint of its own. */
interface OwnField {
  readonly path: string;
  readonly field: keyof typeof roleFields;
  /** Its older name, sent in its place. */
  readonly older?: keyof typeof roleFields;
  readonly read: (role: Role) => unknown;
  /** What it is after `DELETE`; left out for what cannot be changed. */
  readonly cleared?: (role: Role) => Role;
  /** What becomes of it when it is written here. */
  readonly settled?: (role: Role) => Role;
  /** A write without it changes nothing. */
  readonly optional?: true;
  /** Told to who reads it. */
  readonly warning?: string;
}

const withParameters = (role: Role, change: Partial<TokenParameters>): Role => ({
  ...role,
  parameters: { ...role.parameters, ...change },
});

const OWN_FIELDS: readonly OwnField[] = [
  {
    path: 'policies',
    field: 'token_policies',
    older: 'policies',
    read: (role) => role.parameters.policies,
    settled: (role) => withParameters(role, { policies: policyNames(role.parameters.policies) }),
    cleared: (role) => withParameters(role, { policies: [] }),
  },
  { path: 'local-secret-ids', field: 'local_secret_ids', read: (role) => role.localSecretIds },
  {
    path: 'bind-secret-id',
    field: 'bind_secret_id',
    read: (role) => role.bindSecretId,
    cleared: (role) => ({ ...role, bindSecretId: true }),
  },
  {
    path: 'secret-id-num-uses',
    field: 'secret_id_num_uses',
    read: (role) => role.secretIdNumUses,
    cleared: (role) => ({ ...role, secretIdNumUses: 0 }),
  },
  {
    path: 'secret-id-ttl',
    field: 'secret_id_ttl',
    read: (role) => role.secretIdTtlSeconds,
    cleared: (role) => ({ ...role, secretIdTtlSeconds: 0 }),
  },
  {
    path: 'secret-id-bound-cidrs',
    optional: true,
    field: 'secret_id_bound_cidrs',
    read: (role) => role.secretIdBoundCidrs,
    cleared: (role) => ({ ...role, secretIdBoundCidrs: null }),
  },
  {
    path: 'bound-cidr-list',
    optional: true,
    warning:
      'The "bound_cidr_list" field is deprecated and will be removed. Please use "secret_id_bound_cidrs" instead.',
    field: 'bound_cidr_list',
    read: (role) => (role.secretIdBoundCidrs?.length ? role.secretIdBoundCidrs : null),
    cleared: (role) => ({ ...role, secretIdBoundCidrs: null }),
  },
  {
    path: 'token-bound-cidrs',
    optional: true,
    field: 'token_bound_cidrs',
    read: (role) => (role.parameters.boundCidrs.length > 0 ? role.parameters.boundCidrs : null),
    cleared: (role) => withParameters(role, { boundCidrs: [] }),
  },
  {
    path: 'period',
    field: 'token_period',
    older: 'period',
    read: (role) => role.parameters.periodSeconds,
    cleared: (role) => withParameters(role, { periodSeconds: 0 }),
  },
  {
    path: 'token-num-uses',
    field: 'token_num_uses',
    read: (role) => role.parameters.numUses,
    cleared: (role) => withParameters(role, { numUses: 0 }),
  },
  {
    path: 'token-ttl',
    field: 'token_ttl',
    read: (role) => role.parameters.ttlSeconds,
    cleared: (role) => withParameters(role, { ttlSeconds: 0 }),
  },
  {
    path: 'token-max-ttl',
    field: 'token_max_ttl',
    read: (role) => role.parameters.maxTtlSeconds,
    cleared: (role) => withParameters(role, { maxTtlSeconds: 0 }),
  },
];

/** One field of a role, read with its older name where it was written so. */
function describeOwn(own: OwnField, role: Role): Record<string, unknown> {
  const older = own.older && role.older?.includes(own.older) ? { [own.older]: own.read(role) } : {};
  return { [own.field]: own.read(role), ...older };
}

/** With this field as it was sent; what else was sent is not meant for here. */
function withOwn(engine: AppRole, own: OwnField, sent: RoleFields, role: Role): Role {
  const name = sent[own.field] === undefined ? own.older : own.field;
  if (name === undefined || sent[name] === undefined) {
    if (own.optional) return role;
    throw badRequest(`missing ${own.older ?? own.field}`);
  }
  const none = Object.fromEntries(Object.keys(roleFields).map((key) => [key, undefined])) as unknown as RoleFields;
  const next = applyFields(engine, { ...none, role_name: sent.role_name, [name]: sent[name] }, role);
  return own.settled ? own.settled(next) : next;
}

/** Only what the endpoint acts on, so that any other field draws a warning. `withOwn` reads no others. */
function fieldsOf(own: OwnField): typeof roleFields {
  const { newerName } = roleFields[own.field];
  const names: readonly unknown[] = ['role_name', own.field, own.older, newerName];
  const entries = Object.entries(roleFields).filter(([name]) => names.includes(name));
  // The newer name is declared only for policies.
  return Object.fromEntries(
    entries.map(([name, one]) => [name, name === newerName ? { ...one, usedBy: [] } : one]),
  ) as typeof roleFields;
}

function ownFieldPath(own: OwnField): PathDeclaration<AppRole> {
  const { cleared } = own;
  const change = {
    update: {
      summary: `Set ${own.field}`,
      response: returns.empty,
      handler: async (engine: AppRole, sent: RoleFields, { view, warn }: RequestContext): Promise<undefined> => {
        const role = await engine.knownRole(view, sent.role_name);
        await engine.putRole(view, withOwn(engine, own, sent, role), warn);
      },
    },
    delete: {
      summary: `Reset ${own.field}`,
      response: returns.empty,
      handler: async (engine: AppRole, sent: RoleFields, { view, warn }: RequestContext): Promise<undefined> => {
        const role = await roles.get(view, roleKey(sent.role_name));
        if (!role || !cleared) return;
        const older = role.older?.filter((name) => name !== own.older) ?? [];
        await engine.putRole(view, { ...cleared(role), older }, warn);
      },
    },
  };
  return definePath(`role/:role_name/${own.path}`, {
    fields: fieldsOf(own),
    help: { synopsis: `Reads, sets and resets ${own.field} of a role.` },
    otherPaths: ({ operation, captures: { role_name: name = '' } }) => [
      // Resetting a field updates the role.
      { path: `role/${name}`, operation: operation === 'delete' ? 'update' : operation },
    ],
    read: {
      summary: `Read ${own.field}`,
      handler: async (_: AppRole, sent, { view }): Promise<Response | undefined> => {
        const role = await roles.get(view, roleKey(sent.role_name));
        return role && { data: describeOwn(own, role), ...(own.warning ? { warnings: [own.warning] } : {}) };
      },
    },
    ...(cleared ? change : {}),
  });
}

/** A write of the whole role also does what the paths of its single fields do. */
function pathsOfSentFields(request: RoutedRequest): readonly OtherPath[] {
  const role = `role/${request.captures.role_name ?? ''}`;
  return OWN_FIELDS.flatMap((own) => {
    const names = Object.keys(fieldsOf(own)).filter((name) => name !== 'role_name');
    return fieldPath(`${role}/${own.path}`, names, request);
  });
}

export const ownFieldPaths = OWN_FIELDS.map(ownFieldPath);
