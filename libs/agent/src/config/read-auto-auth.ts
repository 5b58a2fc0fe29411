import { optional } from '@coffer/config';
import type { Block, BlockReader } from '@coffer/config';
import type { MethodConfig, SinkConfig } from './agent-config.ts';
import { fileMode } from './members.ts';
import type { FileReader } from './members.ts';

const BACKOFF_SECONDS_MIN = 1;
const BACKOFF_SECONDS_MAX = 300;

/** What each method may be told; the agent asks for no other member. */
const METHOD_MEMBERS: Readonly<Record<string, readonly string[]>> = {
  approle: [
    'role_id_file_path',
    'secret_id_file_path',
    'remove_secret_id_file_after_reading',
    'secret_id_response_wrapping_path',
  ],
  aws: ['type', 'role', 'access_key', 'secret_key', 'session_token', 'region', 'header_value', 'nonce'],
  // Certificates are read for each connection, whatever `reload` says.
  cert: ['name', 'ca_cert', 'client_cert', 'client_key', 'reload'],
  jwt: ['path', 'role', 'remove_jwt_after_reading', 'remove_jwt_follows_symlinks'],
  // `kinit` needs no `disable_fast_negotiation`.
  kerberos: ['username', 'service', 'realm', 'keytab_path', 'krb5conf_path', 'disable_fast_negotiation'],
  kubernetes: ['role', 'token_path'],
  ldap: ['username', 'password_file_path', 'remove_password_after_reading'],
  oidc: ['role', 'callbackmode'],
  radius: ['username', 'password_file_path', 'remove_password_after_reading'],
  token_file: ['token_file_path'],
  userpass: ['username', 'password_file_path', 'remove_password_after_reading'],
};

/** Known, and doing nothing: credentials are read when a login is due, and at no other time. */
const NOT_IN_EFFECT = {
  credential_poll_interval: 'duration',
  enable_reauth_on_new_credentials: 'bool',
  jwt_read_period: 'duration',
} as const;

/** Members without which a method cannot log in. */
const NEEDED: Readonly<Record<string, readonly string[]>> = {
  approle: ['role_id_file_path'],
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
    file.notes.push(...reader.notInEffect(NOT_IN_EFFECT));
    const wrapped = reader.blocks('sinks').flatMap((outer) => file.in(outer, (inner) => file.typed(inner, 'sink')));
    const sinks = [...file.typed(reader, 'sink'), ...wrapped];
    return { method: readMethod(file, method), sinks: sinks.map((sink) => readSink(file, sink)) };
  });
}

function readMethod(file: FileReader, block: Block): MethodConfig {
  const { type } = block;
  const members = METHOD_MEMBERS[type];
  return file.in(block, (reader) => {
    if (!members)
      throw reader.error(block.at, `method "${type}": expected one of ${Object.keys(METHOD_MEMBERS).join(', ')}`);
    reader.text('type');
    const mountPath = reader.text('mount_path')?.replace(/^\/*(auth\/)?|\/+$/g, '');
    const config = file.only(reader, 'config');
    return {
      type,
      ...optional('mountPath', mountPath || undefined),
      ...optional('namespace', reader.text('namespace')),
      ...optional('wrapTtl', ttlText(reader)),
      minBackoffSeconds: reader.duration('min_backoff') || BACKOFF_SECONDS_MIN,
      maxBackoffSeconds: reader.duration('max_backoff') || BACKOFF_SECONDS_MAX,
      exitOnError: reader.bool('exit_on_err') ?? false,
      config: config
        ? file.in(config, (inner) => readMembers(inner, type, members, file))
        : readMembers(reader, type, members, file),
    };
  });
}

function readMembers(
  reader: BlockReader,
  type: string,
  names: readonly string[],
  { notes }: FileReader,
): Readonly<Record<string, string>> {
  notes.push(...reader.notInEffect(NOT_IN_EFFECT));
  const entries = names.flatMap((name) => {
    const text = reader.text(name);
    return text === undefined || text === '' ? [] : [[name, text] as const];
  });
  const config = Object.fromEntries(entries);
  for (const name of NEEDED[type] ?? [])
    if (config[name] === undefined) throw reader.error(reader.at, `method "${type}": ${name} is missing in its config`);
  if (type === 'aws') reader.word('type', ['iam', 'ec2']);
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
        mode: fileMode(inner, 'mode') ?? SINK_MODE,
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
