import { SIGNING_ALGORITHMS, publicKeyOf } from '@coffer/jwt-keys';
import { parseUrl } from '@coffer/kernel';
import { badRequest, definePath, field, listResponse, pageFields, pageOf } from '@coffer/sdk';
import type { FieldValues, PathDeclaration, RequestContext, Response } from '@coffer/sdk';
import { transactionOf } from '../identity-paths.ts';
import type { IdentityService } from '../identity-service.ts';
import { accessorOf, issuerOf, issuerProfiles } from './records.ts';
import type { IssuerProfile } from './records.ts';

const fields = {
  name: field.name('Name of the profile.', { word: true }),
  issuer_id: field.string('The issuer, as its tokens name it (iss).'),
  use_jwks: field.bool('Whether the keys come from jwks_uri, and not from public_keys; true at first.'),
  jwks_uri: field.string('Address of the key set of the issuer.'),
  jwks_ca_pem: field.string('Authorities that its certificate may be from, in PEM.'),
  public_keys: field.slice('Its keys: `key_id` and `pem` of each.'),
  audiences: field.commaStrings('Whom the tokens may be for (aud); anybody if empty.'),
  user_claim: field.string('The claim that names the user; sub at first.'),
  supported_algorithms: field.commaStrings('How tokens may be signed; in any safe way if empty.'),
  jwt_type: field.string('The kind of token.', { allowedValues: ['access_token'] }),
  clock_skew_leeway: field.duration('How far the clocks may differ.'),
  no_default_policy: field.bool('Leaves out the policy default.'),
  optional_authorization_details: field.bool('Tokens need not say what they are for.'),
  enabled: field.bool('Whether tokens of the issuer are taken; true at first.'),
};
type Sent = FieldValues<typeof fields>;

const find = (name: string, context: RequestContext) =>
  issuerProfiles.get(transactionOf(context), context.request.namespace.id, name);

const describe = (name: string, profile: IssuerProfile): Response => ({
  data: {
    audiences: profile.audiences,
    clock_skew_leeway: profile.leewaySeconds,
    config_id: profile.id,
    enabled: profile.isEnabled,
    issuer_id: profile.issuer,
    ...(profile.jwksUri === ''
      ? { public_keys: profile.publicKeys.map(({ id, pem }) => ({ key_id: id, pem })) }
      : { jwks_uri: profile.jwksUri, ...(profile.jwksCaPem ? { jwks_ca_pem: profile.jwksCaPem } : {}) }),
    jwt_type: 'access_token',
    no_default_policy: profile.hasNoDefaultPolicy,
    optional_authorization_details: profile.needsNoDetails,
    profile_name: name,
    supported_algorithms: profile.algorithms,
    use_jwks: profile.jwksUri !== '',
    user_claim: profile.userClaim,
  },
});

/** @throws RequestError `bad-request` */
function keysIn(sent: readonly unknown[]): IssuerProfile['publicKeys'] {
  return sent.map((each) => {
    const { key_id: id, pem } = (each ?? {}) as { readonly key_id?: unknown; readonly pem?: unknown };
    if (typeof id !== 'string' || typeof pem !== 'string')
      throw badRequest('public_keys: expected key_id and pem of each');
    try {
      publicKeyOf(pem);
    } catch {
      throw badRequest(`public_keys: "${id}" is no public key in PEM`);
    }
    return { id, pem };
  });
}

/** One kind of keys, never both. @throws RequestError `bad-request` */
function sourceOf(
  sent: Sent,
  before: IssuerProfile | undefined,
): Pick<IssuerProfile, 'jwksUri' | 'jwksCaPem' | 'publicKeys'> {
  const usesSet = sent.use_jwks ?? (before ? before.jwksUri !== '' : true);
  if (!usesSet) {
    if (sent.jwks_uri) throw badRequest('jwks_uri: expected none beside use_jwks=false');
    const publicKeys = sent.public_keys ? keysIn(sent.public_keys) : (before?.publicKeys ?? []);
    if (publicKeys.length === 0) throw badRequest('public_keys: expected a key, since use_jwks is false');
    return { jwksUri: '', jwksCaPem: '', publicKeys };
  }
  if (sent.public_keys) throw badRequest('public_keys: expected none beside use_jwks=true');
  const jwksUri = sent.jwks_uri ?? before?.jwksUri ?? '';
  if (!/^https?:$/.test(parseUrl(jwksUri)?.protocol ?? ''))
    throw badRequest('jwks_uri: expected the address of a key set, such as https://id.example.com/jwks');
  return { jwksUri, jwksCaPem: sent.jwks_ca_pem ?? before?.jwksCaPem ?? '', publicKeys: [] };
}

async function save(service: IdentityService, sent: Sent, context: RequestContext): Promise<undefined> {
  const tx = transactionOf(context);
  const { id: namespaceId } = context.request.namespace;
  const before = await find(sent.name, context);
  const issuer = issuerOf(sent.issuer_id ?? before?.issuer ?? '');
  if (issuer === '') throw badRequest('issuer_id: expected the issuer, as its tokens name it');
  const all = await issuerProfiles.all(tx, namespaceId);
  const other = all.find(([name, profile]) => name !== sent.name && profile.issuer === issuer);
  if (other) throw badRequest(`issuer_id: it is that of the profile ${other[0]}`);
  const algorithms = sent.supported_algorithms ?? before?.algorithms ?? [];
  const strange = algorithms.find((name) => !(SIGNING_ALGORITHMS as readonly string[]).includes(name));
  if (strange !== undefined)
    throw badRequest(`supported_algorithms: expected some of ${SIGNING_ALGORITHMS.join(', ')}, got "${strange}"`);
  if ((sent.jwt_type ?? 'access_token') !== 'access_token') throw badRequest('jwt_type: expected access_token');
  issuerProfiles.put(tx, namespaceId, sent.name, {
    id: before?.id ?? service.newId(),
    issuer,
    ...sourceOf(sent, before),
    audiences: sent.audiences ?? before?.audiences ?? [],
    userClaim: sent.user_claim ? sent.user_claim : (before?.userClaim ?? 'sub'),
    algorithms,
    leewaySeconds: sent.clock_skew_leeway ?? before?.leewaySeconds ?? 0,
    hasNoDefaultPolicy: sent.no_default_policy ?? before?.hasNoDefaultPolicy ?? false,
    needsNoDetails: sent.optional_authorization_details ?? before?.needsNoDetails ?? false,
    isEnabled: sent.enabled ?? before?.isEnabled ?? true,
    revision: service.newId(),
  });
  if (issuer.startsWith('http:')) context.warn('The issuer is no https address.');
}

/** `sys/config/oauth-resource-server`: issuers whose tokens are taken without a login. */
export const issuerProfilePaths: readonly PathDeclaration<IdentityService>[] = [
  definePath('config/oauth-resource-server', {
    fields: pageFields,
    help: { synopsis: 'Lists issuers whose tokens agents may show.' },
    list: {
      summary: 'Names of profiles',
      handler: async (_: IdentityService, page, context) =>
        listResponse(await issuerProfiles.names(transactionOf(context), context.request.namespace.id, pageOf(page))),
    },
  }),
  definePath('config/oauth-resource-server/id/:config_id', {
    fields: { config_id: field.name('Id of the profile.') },
    help: { synopsis: 'Shows an issuer by the id of its profile.' },
    read: {
      summary: 'A profile',
      handler: async (_: IdentityService, { config_id: id }, context) => {
        const all = await issuerProfiles.all(transactionOf(context), context.request.namespace.id);
        const [name, profile] = all.find(([, each]) => each.id === id) ?? [];
        return name !== undefined && profile ? describe(name, profile) : undefined;
      },
    },
  }),
  definePath('config/oauth-resource-server/:name', {
    fields,
    help: { synopsis: 'Shows, makes, changes or removes an issuer whose tokens agents may show.' },
    exists: async (_: IdentityService, { name }, context) => (await find(name, context)) !== undefined,
    read: {
      summary: 'A profile',
      handler: async (_: IdentityService, { name }, context) => {
        const profile = await find(name, context);
        return profile && describe(name, profile);
      },
    },
    update: {
      summary: 'Make or change a profile',
      handler: (service: IdentityService, sent, context) => save(service, sent, context),
    },
    delete: {
      summary: 'Remove a profile: tokens of the issuer are good for nothing from then on',
      handler: async (service: IdentityService, { name }, context): Promise<undefined> => {
        const profile = await find(name, context);
        if (!profile) return;
        const { namespace } = context.request;
        issuerProfiles.delete(transactionOf(context), namespace.id, name);
        service.forgetMount(transactionOf(context), accessorOf(namespace.id, profile.id), namespace);
      },
    },
  }),
];
