import type { SecureVersion } from 'node:tls';

const AUTH_METHODS = ['none', 'password', 'md5', 'scram-sha-256', 'gss', 'sspi', 'oauth'];
const SESSION_KINDS = ['any', 'read-write', 'primary', 'read-only', 'standby', 'prefer-standby'] as const;
const TLS_VERSIONS = ['TLSv1', 'TLSv1.1', 'TLSv1.2', 'TLSv1.3'] as const;

export type SessionKind = (typeof SESSION_KINDS)[number];

/** Of https://www.postgresql.org/docs/current/libpq-connect.html#LIBPQ-PARAMKEYWORDS. */
export interface ClientParameters {
  /** Whether a parameter other than `sslmode` rules out a connection without TLS. */
  readonly requiresTls: boolean;
  readonly tlsVersions: { readonly minVersion: SecureVersion; readonly maxVersion: SecureVersion };
  readonly tlsNegotiation: 'postgres' | 'direct';
  readonly sendsCertificate: boolean;
  readonly channelBinding: 'disable' | 'prefer' | 'require';
  /** What the server may ask for, as `require_auth` names it. */
  readonly authMethods: readonly string[];
  readonly sessions: SessionKind;
  /** 0 for the caller's default, here and below. */
  readonly connectTimeoutSeconds: number;
  readonly keepAliveIdleSeconds: number;
  readonly keepAlive: boolean;
  /** One for each parameter that has no effect. They hold no values. */
  readonly warnings: readonly string[];
}

/** A parameter that is malformed, or that restricts the connection in a way that is not supported. */
export class ParameterError extends Error {
  override readonly name = 'ParameterError';

  constructor(parameter: string, reason: string) {
    super(`${parameter}: ${reason}`);
  }
}

/** Names, the reason, and the values that ask for what happens anyway. */
type Rule = readonly [names: RegExp, reason: string, harmless?: RegExp];

const REJECTED: readonly Rule[] = [
  [/^gssencmode$/, 'use TLS instead of GSSAPI encryption', /^(disable|prefer)$/],
  [/^requirepeer$/, "the user of the server's process cannot be checked"],
  [/^min_protocol_version$/, 'protocol 3.0 is used', /^3\.0$/],
  [/^replication$/, 'replication connections cannot be used', /^(false|off|no|0)$/i],
  [/^(oauth_\w+|scram_(client|server)_key)$/, 'use a password or a client certificate'],
];

const WITHOUT_EFFECT: readonly Rule[] = [
  [/^sslsni$/, 'the host name is always sent', /^1$/],
  [/^sslcompression$/, 'TLS is never compressed', /^0$/],
  [/^max_protocol_version$/, 'protocol 3.0 is used', /^(3\.\d|latest)$/],
  [/^client_encoding$/, 'sessions use UTF-8', /^(utf-?8|unicode|auto)$/i],
  [/^load_balance_hosts$/, 'hosts are tried in the order given', /^disable$/],
  [/^(keepalives_(interval|count)|tcp_user_timeout)$/, 'this TCP option cannot be set', /^0$/],
  [/^(krbsrvname|krbspn|gsslib|gssdelegation)$/, 'Kerberos is not supported'],
  [/^pool_\w+$/, 'the connection pool has its own settings'],
  [
    /^(default_query_exec_mode|(statement|description)_cache_\w+|prefer_simple_protocol)$/,
    'it applies only to Go drivers',
  ],
  [/^(min_read_buffer_size|binary_parameters|disable_prepared_binary_result)$/, 'it applies only to Go drivers'],
];

/**
 * Reads the parameters that are meant for the client, and removes them from the map. `sslmode` stays.
 *
 * @throws ParameterError
 */
export function takeClientParameters(parameters: Map<string, string>): ClientParameters {
  const take = (name: string): string => {
    const value = parameters.get(name) ?? '';
    parameters.delete(name);
    return value;
  };
  const oneOf = <T extends string>(name: string, values: readonly T[], otherwise: T): T => {
    const text = take(name) || otherwise;
    const found = values.find((value) => value.toLowerCase() === text.toLowerCase());
    if (found === undefined) throw new ParameterError(name, `expected ${values.join(', ')}, got "${text}"`);
    return found;
  };
  const seconds = (name: string): number => {
    const text = take(name);
    if (!/^\d{0,6}$/.test(text)) throw new ParameterError(name, 'expected seconds');
    return Number(text);
  };
  const channelBinding = oneOf('channel_binding', ['disable', 'prefer', 'require'], 'disable');
  const tlsNegotiation = oneOf('sslnegotiation', ['postgres', 'direct'], 'postgres');
  const [tlsRequiredBy] =
    Object.entries({
      channel_binding: channelBinding === 'require',
      sslnegotiation: tlsNegotiation === 'direct',
      requiressl: oneOf('requiressl', ['0', '1'], '0') === '1',
    }).find(([, isRequired]) => isRequired) ?? [];
  if (tlsRequiredBy !== undefined && parameters.get('sslmode') === 'disable')
    throw new ParameterError(tlsRequiredBy, 'needs TLS, but sslmode is disable');
  const certificateMode = oneOf('sslcertmode', ['disable', 'allow', 'require'], 'allow');
  if (certificateMode === 'require') throw new ParameterError('sslcertmode', 'not supported: use allow or disable');
  const isNewest = oneOf('ssl_min_protocol_version', TLS_VERSIONS, 'TLSv1.2') === 'TLSv1.3';
  const maxVersion = oneOf('ssl_max_protocol_version', TLS_VERSIONS.slice(isNewest ? 3 : 2), 'TLSv1.3');
  return {
    requiresTls: tlsRequiredBy !== undefined,
    tlsVersions: { minVersion: isNewest ? 'TLSv1.3' : 'TLSv1.2', maxVersion },
    tlsNegotiation,
    sendsCertificate: certificateMode === 'allow',
    channelBinding,
    authMethods: authMethodsOf(take('require_auth')),
    sessions: oneOf('target_session_attrs', SESSION_KINDS, 'any'),
    connectTimeoutSeconds: seconds('connect_timeout'),
    keepAliveIdleSeconds: seconds('keepalives_idle'),
    keepAlive: take('keepalives') !== '0',
    warnings: takeUnsupported(parameters),
  };
}

function authMethodsOf(text: string): readonly string[] {
  if (text === '') return AUTH_METHODS;
  const isNegated = text.startsWith('!');
  const listed = text.split(',');
  const nameOf = (method: string): string => (isNegated ? `!${method}` : method);
  if (!listed.every((name) => AUTH_METHODS.map(nameOf).includes(name)))
    throw new ParameterError('require_auth', `expected some of ${AUTH_METHODS.join(', ')}; all or none after "!"`);
  return AUTH_METHODS.filter((method) => listed.includes(nameOf(method)) !== isNegated);
}

/** @returns the warnings */
function takeUnsupported(parameters: Map<string, string>): readonly string[] {
  const warnings: string[] = [];
  for (const [name, value] of parameters) {
    const rule = [...REJECTED, ...WITHOUT_EFFECT].find(([names]) => names.test(name));
    if (!rule) continue;
    parameters.delete(name);
    const [, reason, harmless] = rule;
    if (value === '' || harmless?.test(value)) continue;
    if (REJECTED.includes(rule)) throw new ParameterError(name, `not supported: ${reason}`);
    warnings.push(`connection_url: ${name} has no effect: ${reason}`);
  }
  return warnings;
}
