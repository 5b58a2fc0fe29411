import { tidyWarnings } from '@coffer/kernel';
import {
  badRequest,
  confirmedMs,
  definePath,
  field,
  isWithin,
  listResponse,
  returns,
  samePaths,
  textPairs,
} from '@coffer/sdk';
import type { DataOf, FieldValues, PathDeclaration, RequestContext, Response, ResponseOf } from '@coffer/sdk';
import type { AppRole } from './approle.ts';
import { checkCidrs } from './roles.path.ts';
import { roleKey, roles, secretIdAccessors } from './role.ts';
import type { SecretId } from './role.ts';
import { issuedSecretId } from './issued-secret-id.ts';
import { lookupResponse, newSecretIdResponse } from './responses.ts';

export const secretIdFields = {
  role_name: field.lowerCaseString('Name of the role.', { default: '', word: true }),
  secret_id: field.string('The secret ID.', { secret: true, usedBy: ['update', 'delete'] }),
  metadata: field.string('JSON object of strings, added to the metadata of tokens issued with this secret ID.', {
    spelling: 'pairs',
    asWritten: true,
  }),
  cidr_list: field.commaStrings('CIDR blocks from which the secret ID may be used.', {
    spelling: 'cidr',
    asWritten: true,
  }),
  token_bound_cidrs: field.commaStrings('CIDR blocks from which tokens issued with this secret ID may be used.', {
    spelling: 'cidr',
    asWritten: true,
  }),
  num_uses: field.int('Number of times that the secret ID may be used; at most secret_id_num_uses of the role.'),
  ttl: field.duration('TTL of the secret ID; at most secret_id_ttl of the role.'),
};

const { secret_id: customSecretId, ...issueFields } = secretIdFields;

const timeText = (milliseconds: number): string =>
  milliseconds === 0 ? '0001-01-01T00:00:00Z' : new Date(milliseconds).toISOString();

const describe = (secretId: SecretId): DataOf<typeof lookupResponse> => ({
  cidr_list: secretId.cidrList,
  creation_time: timeText(secretId.createdMs),
  expiration_time: timeText(secretId.expiresMs),
  last_updated_time: timeText(secretId.updatedMs),
  metadata: secretId.metadata,
  secret_id_accessor: secretId.accessor,
  secret_id_num_uses: secretId.numUses,
  secret_id_ttl: secretId.ttlSeconds,
  token_bound_cidrs: secretId.tokenBoundCidrs,
});

function metadataOf(text: string | undefined): Readonly<Record<string, string>> {
  const parsed = textPairs(text ?? '');
  if (!parsed) throw badRequest('failed to parse metadata: expected JSON of a map of strings, or key=value pairs');
  return parsed;
}

/** Blocks that the role's own blocks, if there are any, must hold. @throws RequestError */
function refuseWider(blocks: readonly string[], bounds: readonly string[], field: string): void {
  if (bounds.length === 0) return;
  for (const block of blocks) {
    if (!isWithin(block, bounds)) throw badRequest(`CIDR block "${block}" is not within the role's ${field}`);
  }
}

async function issue(
  engine: AppRole,
  fields: FieldValues<typeof issueFields>,
  context: RequestContext,
  text: string,
): Promise<ResponseOf<typeof newSecretIdResponse>> {
  const { view, nowMs } = context;
  const role = await engine.knownRole(view, fields.role_name);
  if (!role.bindSecretId) throw badRequest('bind_secret_id is not set on the role', 'bind_secret_id');
  const cidrList = checkCidrs(fields.cidr_list ?? []);
  const tokenBoundCidrs = checkCidrs(fields.token_bound_cidrs ?? []);
  refuseWider(cidrList, role.secretIdBoundCidrs ?? [], 'secret_id_bound_cidrs');
  refuseWider(tokenBoundCidrs, role.parameters.boundCidrs, 'token_bound_cidrs');
  const numUses = fields.num_uses ?? role.secretIdNumUses;
  if (numUses < 0) throw badRequest('num_uses cannot be negative', 'num_uses');
  if (role.secretIdNumUses > 0 && (numUses === 0 || numUses > role.secretIdNumUses))
    throw badRequest("num_uses cannot be higher than the role's secret_id_num_uses");
  const ttlSeconds = fields.ttl ?? role.secretIdTtlSeconds;
  if (role.secretIdTtlSeconds > 0 && (ttlSeconds === 0 || ttlSeconds > role.secretIdTtlSeconds))
    throw badRequest("ttl cannot be longer than the role's secret_id_ttl");
  // No longer than leases of the mount.
  const livedSeconds = Math.min(ttlSeconds, engine.mount.system.maxLeaseTtlSeconds());
  const accessor = engine.mount.random.uuid();
  await engine.register(view, role, text, {
    accessor,
    createdMs: nowMs,
    updatedMs: nowMs,
    expiresMs: livedSeconds > 0 ? nowMs + livedSeconds * 1000 : 0,
    ttlSeconds,
    numUses,
    metadata: metadataOf(fields.metadata),
    cidrList,
    tokenBoundCidrs,
  });
  return {
    data: { secret_id: text, secret_id_accessor: accessor, secret_id_num_uses: numUses, secret_id_ttl: livedSeconds },
    wrappedAccessor: accessor,
  };
}

const rolePolicies = async (
  _: AppRole,
  sent: { readonly role_name: string },
  { view }: RequestContext,
): Promise<readonly string[] | undefined> => (await roles.get(view, roleKey(sent.role_name)))?.parameters.policies;

const secretIdPath = definePath('role/:role_name/secret-id', {
  fields: issueFields,
  issues: issuedSecretId,
  dependsOn: rolePolicies,
  limitedBy: ['role/:role_name'],
  help: { synopsis: 'Issues secret IDs of a role, and lists their accessors.' },
  effect: 'ordinary',
  update: {
    summary: 'Issue a secret ID',
    response: newSecretIdResponse,
    handler: (engine: AppRole, fields, context) => issue(engine, fields, context, engine.mount.random.uuid()),
  },
  list: {
    summary: 'List the secret ID accessors',
    response: returns.keys,
    handler: async (_: AppRole, fields, { view }) => {
      const role = await roles.get(view, roleKey(fields.role_name));
      if (!role) throw badRequest(`role "${fields.role_name}" does not exist`);
      return listResponse(await secretIdAccessors.list(view, `${role.secretIdSalt}/`));
    },
  },
});

const customSecretIdPath = definePath('role/:role_name/custom-secret-id', {
  fields: secretIdFields,
  issues: issuedSecretId,
  dependsOn: rolePolicies,
  limitedBy: ['role/:role_name'],
  help: { synopsis: 'Registers a custom secret ID.' },
  otherPaths: samePaths('role/:role_name/secret-id'),
  effect: 'ordinary',
  update: {
    summary: 'Register a secret ID',
    response: newSecretIdResponse,
    handler: (engine: AppRole, fields, context) => {
      if (!fields.secret_id) throw badRequest('missing secret_id');
      return issue(engine, fields, context, fields.secret_id);
    },
  },
});

const lookupPath = definePath('role/:role_name/secret-id/lookup', {
  fields: { role_name: secretIdFields.role_name, secret_id: customSecretId },
  help: { synopsis: 'Reads the properties of a secret ID.' },
  update: {
    summary: 'Look up a secret ID',
    runs: 'any',
    response: lookupResponse,
    handler: async (engine: AppRole, fields, { view }) => {
      if (!fields.secret_id) throw badRequest('missing secret_id');
      const role = await engine.knownRole(view, fields.role_name);
      const found = await engine.secretId(view, role, fields.secret_id);
      return found && { data: describe(found.secretId) };
    },
  },
});

const destroyOperation = {
  summary: 'Destroy a secret ID',
  response: returns.empty,
  handler: async (
    engine: AppRole,
    fields: { readonly role_name: string; readonly secret_id: string | undefined },
    { view }: RequestContext,
  ): Promise<undefined> => {
    if (!fields.secret_id) throw badRequest('missing secret_id');
    const role = await engine.knownRole(view, fields.role_name);
    const found = await engine.secretId(view, role, fields.secret_id, confirmedMs(engine.mount.clock));
    if (found) engine.revoke(view, found);
  },
};

const destroyPath = definePath('role/:role_name/secret-id/destroy', {
  fields: { role_name: secretIdFields.role_name, secret_id: customSecretId },
  help: { synopsis: 'Destroys a secret ID.' },
  effect: 'revocation',
  update: destroyOperation,
  delete: destroyOperation,
});

const accessorFields = {
  role_name: secretIdFields.role_name,
  secret_id_accessor: field.string('Accessor of the secret ID.', { usedBy: ['update', 'delete'] }),
};

const lookupAccessorPath = definePath('role/:role_name/secret-id-accessor/lookup', {
  fields: accessorFields,
  help: { synopsis: 'Reads the properties of a secret ID by its accessor.' },
  update: {
    summary: 'Look up a secret ID',
    runs: 'any',
    handler: async (engine: AppRole, fields, { view }): Promise<Response> => {
      if (!fields.secret_id_accessor) throw badRequest('missing secret_id_accessor');
      const role = await engine.knownRole(view, fields.role_name);
      const found = await engine.byAccessor(view, role, fields.secret_id_accessor);
      if (!found)
        return {
          status: 404,
          mountType: '',
          data: { error: `failed to find accessor entry for secret_id_accessor: "${fields.secret_id_accessor}"` },
        };
      return { data: describe(found.secretId) };
    },
  },
});

const destroyAccessorOperation = {
  summary: 'Destroy a secret ID',
  response: returns.empty,
  handler: async (
    engine: AppRole,
    fields: FieldValues<typeof accessorFields>,
    { view }: RequestContext,
  ): Promise<undefined> => {
    if (!fields.secret_id_accessor) throw badRequest('missing secret_id_accessor');
    const role = await engine.knownRole(view, fields.role_name);
    const found = await engine.byAccessor(view, role, fields.secret_id_accessor, confirmedMs(engine.mount.clock));
    if (!found)
      throw badRequest(`failed to find accessor entry for secret_id_accessor: "${fields.secret_id_accessor}"`);
    engine.revoke(view, found);
  },
};

const destroyAccessorPath = definePath('role/:role_name/secret-id-accessor/destroy', {
  fields: accessorFields,
  help: { synopsis: 'Destroys a secret ID by its accessor.' },
  effect: 'revocation',
  update: destroyAccessorOperation,
  delete: destroyAccessorOperation,
});

const tidyPath = definePath('tidy/secret-id', {
  fields: {},
  help: { synopsis: 'Deletes expired secret IDs.' },
  update: {
    summary: 'Tidy',
    response: returns.accepted,
    handler: (engine: AppRole) => {
      engine
        .tidy()
        .catch((error: unknown) => engine.mount.log.warn('tidy of secret IDs stopped before it finished', { error }));
      return {
        status: 202,
        mountType: '',
        warnings: [
          'Tidy operation successfully started. Any information from the operation will be printed to the server logs.',
          ...tidyWarnings(engine.mount.clock, 'trustedMs'),
        ],
      };
    },
  },
});

export const secretIdPaths: readonly PathDeclaration<AppRole>[] = [
  secretIdPath,
  customSecretIdPath,
  lookupPath,
  destroyPath,
  lookupAccessorPath,
  destroyAccessorPath,
  tidyPath,
];
