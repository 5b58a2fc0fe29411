import { optional } from '@coffer/config';
import type { Block, BlockReader } from '@coffer/config';
import type { MethodConfig, SinkConfig } from './agent-config.ts';
import { exactSeconds, fileMode, isOn } from './members.ts';
import type { FileReader } from './members.ts';

const BACKOFF_SECONDS_MIN = 1;
const BACKOFF_SECONDS_MAX = 300;

const PASSWORD_MEMBERS = [
  'username',
  'password_file_path',
  'remove_password_after_reading',
  'remove_password_follows_symlinks',
];

/** What each method may be told; the agent asks for no other member. */
const METHOD_MEMBERS: Readonly<Record<string, readonly string[]>> = {
  approle: [
    'role_id_file_path',
    'secret_id_file_path',
    'remove_secret_id_file_after_reading',
    'secret_id_response_wrapping_path',
  ],
  aws: ['type', 'role', 'access_key', 'secret_key', 'session_token', 'region', 'header_value', 'nonce'],
  azure: [
    ...['role', 'resource', 'object_id', 'client_id', 'scope', 'authenticate_from_environment'],
    ...['subscription_id', 'resource_group_name', 'vm_name', 'vmss_name', 'resource_id'],
  ],
  // Certificates are read for each connection; `reload` has them watched between logins, too.
  cert: ['name', 'ca_cert', 'client_cert', 'client_key', 'reload'],
  gcp: ['type', 'role', 'credentials', 'service_account', 'jwt_exp'],
  jwt: ['path', 'role', 'remove_jwt_after_reading', 'remove_jwt_follows_symlinks'],
  // `kinit` needs no `disable_fast_negotiation`.
  kerberos: ['username', 'service', 'realm', 'keytab_path', 'krb5conf_path', 'disable_fast_negotiation'],
  kubernetes: ['role', 'token_path'],
  ldap: PASSWORD_MEMBERS,
  oidc: ['role', 'callbackmode'],
  radius: PASSWORD_MEMBERS,
  token_file: ['token_file_path'],
  userpass: PASSWORD_MEMBERS,
};

const REAUTH = 'enable_reauth_on_new_credentials';

/** Known, and doing nothing: AWS credentials are fetched for each login, and `REAUTH` counts in `auto_auth` alone. */
const NOT_IN_EFFECT = { credential_poll_interval: 'duration', [REAUTH]: 'bool' } as const;

interface Polled {
  /** The member that says how often the files are read. */
  readonly period: string;
  readonly usualSeconds: number;
  /** The member that says whether a file is removed once it was read. */
  readonly removal?: string;
}

const PASSWORD: Polled = {
  period: 'password_read_period',
  usualSeconds: 0.5,
  removal: 'remove_password_after_reading',
};

/** Methods whose files are read between logins, too. */
const POLLED: Readonly<Record<string, Polled>> = {
  cert: { period: 'reload_period', usualSeconds: 60 },
  jwt: { period: 'jwt_read_period', usualSeconds: 0.5, removal: 'remove_jwt_after_reading' },
  ldap: PASSWORD,
  radius: PASSWORD,
  userpass: PASSWORD,
};

/** Members without which a method cannot log in. */
const NEEDED: Readonly<Record<string, readonly string[]>> = {
  approle: ['role_id_file_path'],
  azure: ['role', 'resource'],
  gcp: ['type', 'role'],
  jwt: ['path', 'role'],
  kerberos: ['username', 'service', 'realm', 'keytab_path'],
  kubernetes: ['role'],
  ldap: ['username', 'password_file_path'],
  radius: ['username', 'password_file_path'],
  token_file: ['token_file_path'],
  userpass: ['username', 'password_file_path'],
};

/** `auto_auth`. @throws ConfigError */
export function readAutoAuth(
  file: FileReader,
  block: Block,
): { readonly method: MethodConfig; readonly sinks: readonly SinkConfig[] } {
  return file.in(block, (reader) => {
    const [method, second] = file.typed(reader, 'method');
    if (!method) throw reader.error(block.at, 'auto_auth: expected a method: method "approle" { … }');
    if (second) throw reader.error(second.at, 'auto_auth: expected one method only');
    const reauthenticates = reader.bool(REAUTH) ?? false;
    if (reauthenticates && !POLLED[method.type])
      file.warn(reader, REAUTH, `has no effect with the method ${method.type}`);
    const wrapped = reader.blocks('sinks').flatMap((outer) => file.in(outer, (inner) => file.typed(inner, 'sink')));
    const sinks = [...file.typed(reader, 'sink'), ...wrapped];
    return { method: readMethod(file, method, reauthenticates), sinks: sinks.map((sink) => readSink(file, sink)) };
  });
}

function readMethod(file: FileReader, block: Block, reauthenticates: boolean): MethodConfig {
  const { type } = block;
  const members = METHOD_MEMBERS[type];
  return file.in(block, (reader) => {
    if (!members)
      throw reader.error(block.at, `method "${type}": expected one of ${Object.keys(METHOD_MEMBERS).join(', ')}`);
    reader.text('type');
    const mountPath = reader.text('mount_path')?.replace(/^\/*(auth\/)?|\/+$/g, '');
    const config = file.only(reader, 'config');
    const read = (inner: BlockReader): Pick<MethodConfig, 'config' | 'pollSeconds'> => ({
      config: readMembers(inner, type, members, file),
      ...optional('pollSeconds', readPolling(file, inner, type, reauthenticates)),
    });
    return {
      type,
      ...(reauthenticates ? { reauthenticates } : {}),
      ...optional('mountPath', mountPath || undefined),
      ...optional('namespace', reader.text('namespace')),
      ...optional('wrapTtl', ttlText(reader)),
      minBackoffSeconds: exactSeconds(reader, 'min_backoff') || BACKOFF_SECONDS_MIN,
      maxBackoffSeconds: exactSeconds(reader, 'max_backoff') || BACKOFF_SECONDS_MAX,
      exitOnError: reader.bool('exit_on_err') ?? false,
      ...(config ? file.in(config, read) : read(reader)),
    };
  });
}

/** New credentials are looked for where they lead to a login, or where their file is not to stay on the disk. */
function readPolling(
  file: FileReader,
  reader: BlockReader,
  type: string,
  reauthenticates: boolean,
): number | undefined {
  const polled = POLLED[type];
  if (!polled) return undefined;
  const seconds = exactSeconds(reader, polled.period);
  const isUseful = polled.removal
    ? reauthenticates || isOn(reader.text(polled.removal) || 'true')
    : reauthenticates && isOn(reader.text('reload') || 'false');
  if (isUseful) return seconds || polled.usualSeconds;
  const needs = polled.removal ? REAUTH : `reload and ${REAUTH}`;
  if (seconds !== undefined) file.warn(reader, polled.period, `has no effect without ${needs}`);
  else if (reauthenticates) file.warn(reader, 'reload', `expected true, or ${REAUTH} has no effect`);
  return undefined;
}

function readMembers(
  reader: BlockReader,
  type: string,
  names: readonly string[],
  { notes }: FileReader,
): Readonly<Record<string, string>> {
  notes.push(...reader.notInEffect(NOT_IN_EFFECT));
  // Google finds the project of a service account by itself.
  if (type === 'gcp') notes.push(...reader.notInEffect({ project: 'text' }));
  const entries = names.flatMap((name) => {
    const text = reader.text(name);
    return text === undefined || text === '' ? [] : [[name, text] as const];
  });
  const config = Object.fromEntries(entries);
  for (const name of NEEDED[type] ?? [])
    if (config[name] === undefined) throw reader.error(reader.at, `method "${type}": ${name} is missing in its config`);
  if (type === 'aws') reader.word('type', ['iam', 'ec2']);
  if (type === 'gcp') reader.word('type', ['iam', 'gce']);
  return config;
}

/** `wrap_ttl`, as the server takes it. 0 is none. */
function ttlText(reader: BlockReader): string | undefined {
  const seconds = reader.duration('wrap_ttl');
  return seconds ? `${String(seconds)}s` : undefined;
}

const SINK_MODE = 0o640;

function readSink(file: FileReader, block: Block): SinkConfig {
  return file.in(block, (reader) => {
    if (block.type !== 'file') throw reader.error(block.at, `sink "${block.type}": expected "file"`);
    reader.text('type');
    const config = file.only(reader, 'config');
    if (!config) throw reader.error(block.at, 'sink: expected config { path = "…" }');
    const encryption = readEncryption(reader, block);
    const wrapTtl = ttlText(reader);
    return file.in(config, (inner) => {
      const path = inner.text('path');
      if (!path) throw inner.error(config.at, 'sink: path is missing in its config');
      return {
        path,
        mode: fileMode(file, inner, 'mode') ?? SINK_MODE,
        ...optional(
          'owner',
          inner.int('uid', { min: 0, max: 2 ** 32 }) ?? inner.int('owner', { min: 0, max: 2 ** 32 }),
        ),
        ...optional(
          'group',
          inner.int('gid', { min: 0, max: 2 ** 32 }) ?? inner.int('group', { min: 0, max: 2 ** 32 }),
        ),
        ...optional('wrapTtl', wrapTtl),
        ...optional('encryption', encryption),
      };
    });
  });
}

function readEncryption(reader: BlockReader, block: Block): SinkConfig['encryption'] {
  const type = reader.text('dh_type');
  const keyPath = reader.text('dh_path');
  const derivesKey = reader.bool('derive_key') ?? false;
  const variable = reader.text('aad_env_var');
  const aad = reader.text('aad') ?? (variable === undefined ? '' : (process.env[variable] ?? ''));
  if (type === undefined && keyPath === undefined) return undefined;
  if (type !== 'curve25519') throw reader.error(block.at, 'sink: dh_type: expected "curve25519"');
  if (!keyPath) throw reader.error(block.at, 'sink: dh_path is missing: the file with the public key');
  return { keyPath, derivesKey, aad };
}
