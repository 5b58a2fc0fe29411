import { hash } from 'node:crypto';
import { secondsOf } from '../go-values.ts';
import { federationOf } from './cloud-auth.ts';
import type { Found } from './found.ts';
import { leasesOf } from './leases.ts';
import type { SecretOf } from './leases.ts';
import { apiPath } from './mount.ts';
import type { MountTranslator } from './mount.ts';
import { federationLeftOf, rotationEffectOf } from './plain-settings.ts';

type Data = Readonly<Record<string, unknown>>;
type AccountId = Readonly<Record<'Project' | 'EmailOrId', string>>;

interface OldAccount extends Data, AccountId {
  /** A roleset has its ID here. */
  readonly AccountId?: AccountId;
  readonly RawBindings?: string;
  readonly Bindings?: Readonly<Record<string, Data | null>> | null;
  readonly TokenGen?: { readonly KeyName: string; readonly B64KeyJSON: string; readonly Scopes: unknown } | null;
}

interface Rollback {
  readonly created_at: number;
  readonly data: Data & Partial<Record<'Id' | 'AccountId', AccountId> & Record<'KeyName' | 'Resource', string>>;
}

const UNOWNED_BINDINGS: Found = {
  left: "the removal of static accounts' IAM bindings",
  why: 'the source does not record whether it added them, so they stay when you narrow or delete the static account',
  remedy: 'Then remove them in Google Cloud.',
};

export const gcp: MountTranslator = {
  table: 'mounts',
  types: ['gcp'],
  async *translate(entries, mount, _, server) {
    const base = apiPath(mount);
    const config = await entries.json<Data>('config');
    if (config) {
      const path = `${base}config`;
      const remove = [{ path, body: configOf({}) }];
      yield* federationLeftOf(config);
      yield {
        what: 'settings',
        ...rotationEffectOf(config),
        path,
        body: configOf(config),
        replace: 'overwrite',
        remove,
      };
    }
    const inUse = new Set<string>();
    for (const kind of ['roleset', 'static-account', 'impersonated-account'])
      for await (const [name, old] of entries.each<OldAccount>(`${kind}/`)) {
        for (const used of [old.AccountId?.EmailOrId, old.TokenGen?.KeyName]) if (used) inUse.add(used);
        const path = `${base}import/${kind}/${name}`;
        const seen = { path: `${base}${kind}/${name}` };
        yield {
          what: `${kind.replace('-', ' ')}s`,
          path,
          body: accountOf(old),
          seen,
          remove: [{ method: 'DELETE', path }],
        };
        if (kind === 'static-account' && Object.keys(old.Bindings ?? {}).length > 0) yield UNOWNED_BINDINGS;
      }
    yield* leasesOf(mount, server, secretOf);
    for await (const [id, rollback] of entries.each<Rollback>('wal/')) {
      const { KeyName, Id, AccountId } = rollback.data;
      // Vault also logs what an operation would have replaced. That must stay, even if Coffer rejected its roleset.
      if (!inUse.has(KeyName ?? (Id ?? AccountId)?.EmailOrId ?? '')) yield cleanupOf(base, id, rollback);
    }
  },
};

const configOf = (config: Data): Data => ({
  credentials: config.CredentialsRaw ?? '',
  ttl: secondsOf(config.TTL),
  max_ttl: secondsOf(config.MaxTTL),
  service_account_email: config.ServiceAccountEmail ?? '',
  ...federationOf(config),
});

function accountOf(old: OldAccount): Data {
  const resources = Object.entries(old.Bindings ?? {}).map(([name, set]) => [name, { roles: Object.keys(set ?? {}) }]);
  return {
    project: (old.AccountId ?? old).Project,
    service_account_email: (old.AccountId ?? old).EmailOrId,
    secret_type: old.SecretType,
    bindings: JSON.stringify({ resource: Object.fromEntries(resources) as Data }),
    bindings_hash: hash('sha256', old.RawBindings ?? '', 'base64'),
    token_scopes: old.TokenGen?.Scopes ?? old.TokenScopes,
    credentials: Buffer.from(old.TokenGen?.B64KeyJSON ?? '', 'base64').toString(),
    ttl: old.Ttl,
  };
}

function cleanupOf(base: string, id: string, { data, created_at: seconds }: Rollback): Found {
  const { Id, KeyName, ServiceAccountName, AccountId, Resource = '', Roles: roles } = data;
  const step = (type: string, name: unknown, bindings?: string): Found => ({
    what: 'pending rollbacks',
    external: true,
    path: `${base}import/cleanup/${id}`,
    body: { type, name, bindings, created_time: new Date(seconds * 1000).toISOString() },
    seen: { path: `${base}cleanup/${id}`, ignore: 'all' },
  });
  if (Id) return step('service_account', `projects/${Id.Project}/serviceAccounts/${Id.EmailOrId}`);
  if (ServiceAccountName) return KeyName ? step('key', KeyName) : step('unconfirmed_key', ServiceAccountName);
  if (roles) return step('bindings', AccountId?.EmailOrId, JSON.stringify({ resource: { [Resource]: { roles } } }));
  return {
    left: `the rollback of the roles of ${String(AccountId?.EmailOrId)} on ${Resource}`,
    why: 'the source does not record whether the account had these roles before, so Coffer removes none',
    remedy: 'Review the roles of that service account in Google Cloud.',
  };
}

const secretOf: SecretOf = ({ secret_type: type, key_name: keyName, ...old }, lease) => {
  if (type !== 'service_account_key') return undefined;
  const owner = old.role_set
    ? { kind: 'roleset', name: old.role_set, bindingsHash: old.role_set_bindings }
    : { kind: 'static-account', name: old.static_account, bindingsHash: old.static_account_bindings };
  return { type, internal: { ...owner, keyName, createdMs: Date.parse(lease.issue_time) } };
};
