import { parseDurationSeconds, parseGoDuration } from '@coffer/kernel';
import { DatabaseFailure, LATEST_MS } from '../driver/database-driver.ts';
import type { ConnectionSettings } from '../driver/database-driver.ts';

/** Values of `tls`, from the weakest to the strictest. */
export const TLS_MODES = ['false', 'preferred', 'skip-verify', 'true'] as const;
export type TlsMode = (typeof TLS_MODES)[number];

/** Of https://github.com/go-sql-driver/mysql#parameters. */
export interface DsnParameters {
  readonly tlsMode: TlsMode;
  /** Whether `tls` or a certificate chooses the mode. */
  readonly statesTlsMode: boolean;
  /** Whether a server without TLS is used without it. */
  readonly allowsPlaintext: boolean;
  /** For `mysql_clear_password`, which accounts of PAM and LDAP need. */
  readonly allowsCleartextPassword: boolean;
  readonly connectTimeoutMs: number;
  /** Of the session, as `SET` takes them. */
  readonly variables: Readonly<Record<string, string>>;
  /** One for each parameter that has no effect. */
  readonly warnings: readonly string[];
}

const CONNECT_MS = 10_000;
const TRUE = /^(1|true)$/i;
const FALSE = /^(0|false)$/i;

/** Names, the reason, and the values that ask for what happens anyway. */
type Rule = readonly [names: RegExp, reason: string, harmless?: RegExp];

const REJECTED: readonly Rule[] = [
  [/^allowNativePasswords$/, 'mysql_native_password cannot be turned off', TRUE],
  [/^serverPubKey$/, "the server's key cannot be pinned: use tls_ca"],
];

const WITHOUT_EFFECT: readonly Rule[] = [
  [/^allowAllFiles$/, 'the server may never read local files', FALSE],
  [/^allowOldPasswords$/, 'passwords of MySQL before 4.1 are not supported', FALSE],
  [/^charset$/, 'sessions use utf8mb4', /^utf8mb4(,|$)/],
  [/^collation$/, 'set collation_connection instead'],
  [/^(read|write)Timeout$/, 'each change times out after 20 s', /^0s?$/],
  [/^(checkConnLiveness|rejectReadOnly)$/, 'a connection that fails or is closed is never reused', TRUE],
  [/^multiStatements$/, 'several statements are always allowed', TRUE],
  [
    /^(clientFoundRows|columnsWithAlias|compress|interpolateParams|parseTime)$/,
    'it applies only to the Go driver',
    FALSE,
  ],
  [/^(connectionAttributes|loc|maxAllowedPacket|timeTruncate)$/, 'it applies only to the Go driver'],
];

const APPLIED = ['tls', 'timeout', 'allowCleartextPasswords', 'allowFallbackToPlaintext'];

/**
 * A word, a number or a quoted string. More would be a statement, which the writer of a connection could run as the
 * connection's user without knowing the password.
 */
const LITERAL = /^(?:[\w.+-]+|'[^'\\]*'|"[^"\\]*")$/;

/** An error in `connection_url`. */
export const wrong = (text: string): DatabaseFailure => new DatabaseFailure('settings', `connection_url: ${text}`);

/** Parameters that Go's driver does not know are session variables. @throws DatabaseFailure `settings` */
export function readParameters(
  query: URLSearchParams,
  settings: Pick<ConnectionSettings, 'tlsCa' | 'tlsCertificate' | 'skipsTlsVerification'>,
  hasTlsByDefault: boolean,
): DsnParameters {
  const parameters = new Map(query);
  const flag = (name: string): boolean => {
    const value = parameters.get(name) ?? 'false';
    if (!TRUE.test(value) && !FALSE.test(value)) throw wrong(`${name}: expected true or false`);
    return TRUE.test(value);
  };
  const written = tlsModeOf(parameters.get('tls') ?? 'false');
  // A CA or a client certificate turns TLS on.
  const hasCertificates = settings.tlsCa !== '' || settings.tlsCertificate !== '';
  const strictest = settings.skipsTlsVerification ? 'skip-verify' : 'true';
  const statesTlsMode = hasCertificates || parameters.has('tls');
  const tlsMode = hasCertificates || (!statesTlsMode && hasTlsByDefault) ? strictest : written;
  const allowsPlaintext = flag('allowFallbackToPlaintext') || tlsMode === 'false' || tlsMode === 'preferred';
  const allowsCleartextPassword = flag('allowCleartextPasswords');
  if (allowsCleartextPassword && allowsPlaintext)
    throw wrong('allowCleartextPasswords: needs tls=true or tls=skip-verify, without a fallback to plaintext');
  const connectTimeoutMs = timeoutMsOf(parameters.get('timeout') ?? '0');
  const others = [...parameters].filter(([name]) => !APPLIED.includes(name));
  return { tlsMode, statesTlsMode, allowsPlaintext, allowsCleartextPassword, connectTimeoutMs, ...variablesOf(others) };
}

function tlsModeOf(value: string): TlsMode {
  if (TRUE.test(value)) return 'true';
  if (FALSE.test(value)) return 'false';
  const mode = TLS_MODES.find((each) => each === value.toLowerCase());
  if (mode === undefined) throw wrong(`tls: expected ${TLS_MODES.join(', ')}, got "${value}"`);
  return mode;
}

function timeoutMsOf(value: string): number {
  const nanoseconds = parseGoDuration(value);
  const ms = nanoseconds === undefined ? (parseDurationSeconds(value) ?? -1) * 1000 : Number(nanoseconds) / 1e6;
  if (ms < 0) throw wrong(`timeout: expected a duration such as 10s, got "${value}"`);
  return Math.min(Math.ceil(ms), LATEST_MS) || CONNECT_MS;
}

function variablesOf(parameters: readonly [string, string][]): Pick<DsnParameters, 'variables' | 'warnings'> {
  const variables: Record<string, string> = {};
  const warnings: string[] = [];
  for (const [name, value] of parameters) {
    const rule = [...REJECTED, ...WITHOUT_EFFECT].find(([names]) => names.test(name));
    if (rule) {
      const [, reason, harmless] = rule;
      if (harmless?.test(value)) continue;
      if (REJECTED.includes(rule)) throw wrong(`${name}: not supported: ${reason}`);
      warnings.push(`connection_url: ${name} has no effect: ${reason}`);
      continue;
    }
    if (!/^[A-Za-z_][\w.]*$/.test(name)) throw wrong('invalid parameter name');
    if (!LITERAL.test(value)) throw wrong(`${name}: expected a word, a number or a quoted string`);
    variables[name] = value;
  }
  return { variables, warnings };
}
