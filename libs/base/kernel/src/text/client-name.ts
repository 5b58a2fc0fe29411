import { visibleLine } from './visible-text.ts';

const SUBJECT_LENGTH_MAX = 200;

/** Auth methods as people write them, by type. */
const METHODS: ReadonlyMap<string, string> = new Map(
  'AppRole AWS Azure cert GCP GitHub JWT Kerberos Kubernetes LDAP OIDC Okta passkey RADIUS SCEP SPIFFE userpass'
    .split(' ')
    .map((title) => [title.toLowerCase(), title]),
);

/** The token store gives every display name this prefix. The rest, and all metadata, is the creator's choice. */
const CREATED = /^token(?:-|$)/;

/** What a token, an audit entry or a stored author says about a client. */
export interface ClientFacts {
  readonly displayName: string;
  /** Of the login that issued the token or its first creator. Optional in stored and imported tokens. */
  readonly loginName?: string | undefined;
  /** The path that issued the token. */
  readonly path?: string | undefined;
  readonly metadata?: Readonly<Record<string, unknown>> | null | undefined;
  readonly namespace?: { readonly path: string } | undefined;
}

/** One line of bounded length, in quotes if it could pass for another part of a name. */
function literal(text: string): string {
  const short = text.length > SUBJECT_LENGTH_MAX ? `${text.slice(0, SUBJECT_LENGTH_MAX).toWellFormed()}…` : text;
  return visibleLine(/[()"]|\s(?:from|for|at)\s|^\s|\s$/.test(short) ? JSON.stringify(short) : short);
}

/**
 * The name that a login gives to its token: `worker (AppRole)`, or `ann (LDAP at partners/)`.
 *
 * @param subject who logged in, as the auth method verified it
 * @param mountPath without `auth/`
 */
export function loginName(subject: string, type: string, mountPath = `${type}/`): string {
  const place = mountPath === `${type}/` ? '' : ` at ${literal(mountPath)}`;
  return `${literal(subject || 'unnamed')} (${METHODS.get(type) ?? literal(type)}${place})`;
}

/** The login name of a registered agent. @param person for whom it acts, if not for itself */
export const agentName = (agent: string, person: string | undefined): string =>
  loginName(agent, 'agent') + (person === undefined ? '' : ` for ${literal(person)}`);

/** Without a recorded name: a display name is `<mount>-<user>`, and metadata shows where the mount ends. */
function inferredLoginName({ displayName, metadata, namespace }: ClientFacts): string | undefined {
  const prefix = namespace?.path ? `${namespace.path.replaceAll('/', '-')}auth-` : '';
  if (CREATED.test(displayName) || !displayName.startsWith(prefix)) return undefined;
  const name = displayName.slice(prefix.length);
  const text = (key: string): string => (typeof metadata?.[key] === 'string' ? metadata[key] : '');
  // First, because the issuer of a secret ID chooses all other metadata.
  if (text('role_name')) return loginName(text('role_name'), name);
  for (const parts of [[text('service_account_namespace'), text('service_account_name')], [text('username')]]) {
    const suffix = `-${parts.join('-')}`;
    if (parts.every(Boolean) && name.endsWith(suffix)) return loginName(parts.join('/'), name.slice(0, -suffix.length));
  }
  const [, type = '', user = ''] = /^(\w+)-(.+)$/s.exec(name) ?? [];
  // AppRole's display names have no user: the rest belongs to the mount's path.
  return METHODS.has(type) && type !== 'approle' ? loginName(user, type) : undefined;
}

/** The login that a token goes back to, if that is known. */
export const loginNameOf = (client: ClientFacts): string | undefined => client.loginName ?? inferredLoginName(client);

/**
 * Names a client for people: `worker (AppRole)`, or `token-ci from ann (userpass)` for a token that she created.
 * Without a known login, it is the display name. Names are not unique: never authorize by them.
 *
 * @param seenFrom the namespace that shows the name. A login of another namespace is marked.
 */
export function clientName(client: ClientFacts, seenFrom = client.namespace): string {
  const { displayName, path, namespace } = client;
  const login = loginNameOf(client);
  if (login === undefined) return literal(displayName);
  const name = path?.startsWith('auth/token/') ? `${literal(displayName)} from ${login}` : login;
  if (!namespace || namespace.path === seenFrom?.path) return name;
  return `${name} in ${literal(namespace.path) || 'the root namespace'}`;
}

/** Whether a mount names its aliases by a credential, AppRole's role ID. An accessor contains its mount's type. */
export const hasSecretAliasNames = (mountAccessor: string): boolean => /^auth_approle_/.test(mountAccessor);
