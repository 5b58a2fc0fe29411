import { parseDurationSeconds } from '@coffer/kernel';

type Texts = Readonly<Record<string, string | undefined>>;

/** What Vault keeps of a login in the lease of its token. */
export interface OldLogin {
  readonly internal_data?: Texts | null;
  readonly metadata?: Texts | null;
}

type Convert = (internal: Texts, metadata: Texts) => object;

const withPassword: Convert = ({ password }, { username }) => ({ username, password });
const withRole: Convert = ({ role }) => ({ role });

/** Older versions of Vault have these values in the metadata only. */
const aws: Convert = (internal, metadata) => {
  const all = { ...metadata, ...internal };
  const { account_id: accountId, canonical_arn: arn, inferred_entity_id: session } = all;
  if (arn === undefined) {
    const tagTtlSeconds = parseDurationSeconds(all.role_tag_max_ttl ?? '0s');
    return { type: 'ec2', role: all.role, instanceId: all.instance_id, accountId, region: all.region, tagTtlSeconds };
  }
  // An inferred instance is the session of an assumed role.
  const caller = session ? `${arn.replace(':iam:', ':sts:').replace(':role/', ':assumed-role/')}/${session}` : arn;
  return { type: 'iam', role: all.role_name, arn: caller, uniqueId: all.client_user_id ?? '' };
};

const gcp: Convert = (_, { role, service_account_id: account, project_id: project, zone, ...instance }) => ({
  role,
  account,
  ...(instance.instance_id && { instance: { project, zone, name: instance.instance_name, id: instance.instance_id } }),
});

const LOGINS: ReadonlyMap<string, Convert> = new Map<string, Convert>([
  ['approle', ({ role_name }) => ({ role_name })],
  ['aws', aws],
  ['azure', withRole],
  [
    'cert',
    (_, { cert_name: name, common_name, serial_number, subject_key_id, authority_key_id }) => ({
      name,
      imported: { common_name, serial_number, subject_key_id, authority_key_id },
    }),
  ],
  ['gcp', gcp],
  ['github', ({ token }) => ({ token })],
  ['jwt', withRole],
  [
    'kubernetes',
    ({ role }, metadata) => ({
      role,
      account: {
        namespace: metadata.service_account_namespace,
        name: metadata.service_account_name,
        uid: metadata.service_account_uid,
        secretName: metadata.service_account_secret_name ?? '',
      },
    }),
  ],
  ['ldap', withPassword],
  ['oidc', withRole],
  ['okta', withPassword],
  ['radius', withPassword],
  ['userpass', (_, { username }) => ({ username })],
]);

const isComplete = (value: unknown): boolean =>
  typeof value === 'object' && value !== null ? Object.values(value).every(isComplete) : value !== undefined;

/** What Coffer's auth method of a type needs to renew a token. Undefined if the lease does not have it. */
export function loginOf(type: string, { internal_data: internal, metadata }: OldLogin): object | undefined {
  const login = LOGINS.get(type)?.(internal ?? {}, metadata ?? {});
  return isComplete(login) ? login : undefined;
}
