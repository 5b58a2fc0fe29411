import { badRequest, definePath, listPath, returns, schema } from '@coffer/sdk';
import type { DataOf, PathDeclaration, Removal } from '@coffer/sdk';
import { retire, writeAccount } from './account-changes.ts';
import { accountFields, applyAccountFields } from './account-fields.ts';
import type { AccountValues } from './account-fields.ts';
import { KINDS, accounts, nounOf, requireAccount } from './account.ts';
import type { Account, Kind } from './account.ts';
import type { Gcp } from './gcp.ts';

/** The scope that limits nothing. */
const ALL_APIS = 'https://www.googleapis.com/auth/cloud-platform';

const { project, service_account_email, secret_type, bindings, ttl, ...common } = accountFields;
const FIELDS = {
  roleset: { ...common, project, secret_type, bindings },
  'static-account': { ...common, service_account_email, secret_type, bindings },
  'impersonated-account': { ...common, service_account_email, ttl },
};
const SYNOPSES = {
  roleset: 'Manages rolesets. Each has its own service account, which is replaced when the bindings change.',
  'static-account': 'Manages static accounts, which issue keys or access tokens of an existing service account.',
  'impersonated-account': 'Manages impersonated accounts, which issue access tokens without a key.',
};

const accountResponse = returns.data({
  service_account_email: schema.string('Email address of the service account.'),
  project: schema.string('Project of a roleset.').optional(),
  service_account_project: schema.string('Project of an existing service account.').optional(),
  secret_type: schema.string('What is issued.').optional(),
  bindings: schema.record('IAM roles by resource.', schema.strings('Roles.')).optional(),
  token_scopes: schema.strings('OAuth scopes of access tokens.').optional(),
  ttl: schema.int('Lifetime of the tokens of an impersonated account, in seconds.').optional(),
});

const describe = (kind: Kind, account: Account): DataOf<typeof accountResponse> => ({
  service_account_email: account.email,
  ...(kind === 'roleset' ? { project: account.project } : { service_account_project: account.project }),
  ...(kind === 'impersonated-account' ? { ttl: account.ttlSeconds } : { secret_type: account.secretType }),
  ...(Object.keys(account.bindings).length > 0 && { bindings: account.bindings }),
  ...(account.scopes.length > 0 && { token_scopes: account.scopes }),
});

const leasesOf = (kind: Kind, name: string): Removal => ({
  leases: [`${kind}/${name}/key/`, ...(kind === 'roleset' ? [`key/${name}/`] : [])],
});

const accountPath = (kind: Kind): PathDeclaration<Gcp> =>
  definePath(`${kind}/:name`, {
    fields: FIELDS[kind] as typeof common,
    help: { synopsis: SYNOPSES[kind] },
    exists: (_: Gcp, { name }, { view }) => accounts(kind).has(view, name),
    read: {
      summary: `Read the ${nounOf(kind)}`,
      response: accountResponse,
      handler: async (_: Gcp, { name }, { view }) => {
        const account = await accounts(kind).get(view, name);
        return account && { data: describe(kind, account) };
      },
    },
    update: {
      summary: `Create or update the ${nounOf(kind)}; omitted fields keep their values`,
      response: returns.empty,
      handler: async (gcp: Gcp, sent: AccountValues, context) => {
        const before = await accounts(kind).get(context.view, sent.name);
        const wanted = applyAccountFields(kind, sent, before);
        if (sent.token_scopes?.length && wanted.scopes.length === 0) {
          if (!sent.token_scopes.includes(ALL_APIS))
            throw badRequest('token_scopes limits only access tokens: set secret_type to access_token, or remove it');
          context.warn('token_scopes has no effect: a key has all permissions of its service account');
        }
        return writeAccount(gcp, context, { kind, name: sent.name, before }, wanted);
      },
    },
    delete: {
      summary: `Delete the ${nounOf(kind)}, and what the mount created for it`,
      response: returns.empty,
      removes: (_: Gcp, { name }) => leasesOf(kind, name),
      handler: async (gcp: Gcp, { name }, context) => {
        const before = await accounts(kind).get(context.view, name);
        accounts(kind).delete(context.view, name);
        return retire(gcp, context, { kind, name, before });
      },
    },
  });

const rotatePath = (kind: Kind, rotates: 'account' | 'key', synopsis: string): PathDeclaration<Gcp> =>
  definePath(`${kind}/:name/${rotates === 'key' ? 'rotate-key' : 'rotate'}`, {
    fields: { name: common.name },
    help: { synopsis },
    effect: 'irreversible',
    update: {
      summary: `Rotate the ${rotates}`,
      response: returns.empty,
      handler: async (gcp: Gcp, { name }, context) => {
        const before = await requireAccount(context.view, kind, name, rotates === 'key' ? 'access_token' : undefined);
        return writeAccount(gcp, context, { kind, name, before, rotates }, before);
      },
    },
  });

export const accountPaths: readonly PathDeclaration<Gcp>[] = [
  ...KINDS.flatMap((kind) =>
    [kind, `${kind}s`].map((pattern) =>
      listPath(pattern, accounts(kind), `Lists the ${nounOf(kind)}s.`, 'Their names'),
    ),
  ),
  ...KINDS.map(accountPath),
  rotatePath('roleset', 'account', 'Replaces the service account of a roleset. Its keys and tokens stop working.'),
  rotatePath('roleset', 'key', 'Replaces the key with which a roleset gets access tokens.'),
  rotatePath('static-account', 'key', 'Replaces the key with which a static account gets access tokens.'),
];
