import type { AccessToken } from '@coffer/cloud-client';
import { badRequest, definePath, field, returns, samePaths, schema } from '@coffer/sdk';
import type { FieldValues, PathDeclaration, RequestContext, ResponseOf } from '@coffer/sdk';
import { TOKEN_SECONDS, accountToken, impersonate } from './access-tokens.ts';
import { accountFields } from './account-fields.ts';
import { KINDS, accounts, nounOf, requireAccount } from './account.ts';
import type { Account, Kind } from './account.ts';
import { creating } from './cleanup.ts';
import { configOf } from './config.ts';
import type { Gcp } from './gcp.ts';
import { keySecret, maxLeaseSeconds } from './key-lease.ts';
import { refuseOwnAccount } from './own-account.ts';
import { DEFAULT_KEY, createKey } from './service-accounts.ts';

const usedBy = ['read', 'update'] as const;
const keyFields = {
  name: accountFields.name,
  key_algorithm: field.string('Algorithm of the key.', { default: DEFAULT_KEY.keyAlgorithm, usedBy, secret: false }),
  key_type: field.string('Format of the private key.', { default: DEFAULT_KEY.privateKeyType, usedBy, secret: false }),
  ttl: field.duration("TTL of the lease. Defaults to the configuration's ttl.", { usedBy }),
};
const keyResponse = returns.data({
  private_key_data: schema.string('The key file, in base64.'),
  key_algorithm: schema.string('Algorithm of the key.'),
  key_type: schema.string('Format of the key file.'),
});
const tokenResponse = returns.data({
  token: schema.string('The OAuth 2.0 access token.'),
  token_ttl: schema.int('Seconds until it expires.'),
  expires_at_seconds: schema.int('When it expires, in Unix time.'),
});

type Named = { readonly name: string };

function keyPath(kind: Kind, pattern: `${Kind}/:name/key` | 'key/:name'): PathDeclaration<Gcp> {
  async function handler(
    gcp: Gcp,
    sent: FieldValues<typeof keyFields> & Named,
    context: RequestContext,
  ): Promise<ResponseOf<typeof keyResponse>> {
    const { name, key_algorithm, key_type } = sent;
    const account = await requireAccount(context.view, kind, name, 'service_account_key');
    await refuseOwnAccount(gcp, kind, account.email, context.request.signal);
    const config = await configOf(context.view);
    const key = await context.outside({ ...creating, onlyCreates: true }, (begin, signal) =>
      createKey({ gcp, begin, signal }, account, { keyAlgorithm: key_algorithm, privateKeyType: key_type }),
    );
    // A handler that runs again gets the key of its first run.
    if (!key.name.includes(`/${account.email}/`)) throw badRequest('the service account was just replaced; try again');
    const { name: keyName, createdMs, endMs } = key;
    const lease = { kind, name, bindingsHash: account.bindingsHash, keyName, createdMs, endMs };
    const maxTtlSeconds = maxLeaseSeconds(config, endMs, gcp.mount.clock.nowMs());
    return {
      data: { private_key_data: key.data, key_algorithm, key_type },
      secret: keySecret.grant(lease, { ttlSeconds: sent.ttl || config.ttlSeconds, maxTtlSeconds }),
    };
  }
  const operation = { summary: 'Generate a key', runs: 'active', response: keyResponse, handler } as const;
  return definePath(pattern, {
    fields: keyFields,
    help: { synopsis: `Generates a leased service account key for the ${nounOf(kind)}.` },
    ...(kind === 'roleset' && { otherPaths: samePaths('roleset/:name/key', 'key/:name') }),
    dependsOn: (_: Gcp, { name }, { view }) => accounts(kind).has(view, name),
    effect: 'ordinary',
    read: operation,
    update: operation,
  });
}

async function issueToken(gcp: Gcp, kind: Kind, account: Account, context: RequestContext): Promise<AccessToken> {
  const { signal } = context.request;
  // An imported impersonated account may have a key.
  if (kind !== 'impersonated-account' || account.tokenKey) return accountToken(gcp, account, signal);
  const config = await configOf(context.view);
  const wanted = account.ttlSeconds || config.ttlSeconds || TOKEN_SECONDS;
  const seconds = Math.min(wanted, config.maxTtlSeconds || wanted);
  if (seconds < account.ttlSeconds) context.warn(`ttl was capped at the max_ttl of config, ${String(seconds)}s`);
  return impersonate(gcp, account, seconds, signal);
}

function tokenPath(kind: Kind, pattern: `${Kind}/:name/token` | 'token/:name'): PathDeclaration<Gcp> {
  async function handler(
    gcp: Gcp,
    { name }: Named,
    context: RequestContext,
  ): Promise<ResponseOf<typeof tokenResponse>> {
    const account = await requireAccount(context.view, kind, name, 'access_token');
    await refuseOwnAccount(gcp, kind, account.email, context.request.signal);
    const { text, endMs } = await issueToken(gcp, kind, account, context);
    const ttl = Math.floor((endMs - gcp.mount.clock.nowMs()) / 1000);
    return { data: { token: text, token_ttl: ttl, expires_at_seconds: Math.floor(endMs / 1000) } };
  }
  const operation = { summary: 'Generate an access token', runs: 'active', response: tokenResponse, handler } as const;
  return definePath(pattern, {
    fields: { name: accountFields.name },
    help: { synopsis: `Generates an access token for the ${nounOf(kind)}. It has no lease, and cannot be revoked.` },
    ...(kind === 'roleset' && { otherPaths: samePaths('roleset/:name/token', 'token/:name') }),
    dependsOn: (_: Gcp, { name }, { view }) => accounts(kind).has(view, name),
    effect: 'ordinary',
    read: operation,
    update: operation,
  });
}

export const credentialPaths: readonly PathDeclaration<Gcp>[] = [
  ...KINDS.map((kind) => tokenPath(kind, `${kind}/:name/token`)),
  keyPath('roleset', 'roleset/:name/key'),
  keyPath('static-account', 'static-account/:name/key'),
  // Vault has deprecated these two, but hvac still uses them.
  tokenPath('roleset', 'token/:name'),
  keyPath('roleset', 'key/:name'),
];
