import { numberOf, secondsOf } from '../go-values.ts';
import type { Entries } from './entries.ts';
import { omitting } from './found.ts';
import type { Found, Step } from './found.ts';
import { rotationFields } from './static-account.ts';
import { OLDER_NAMES, tokenFields } from './token-parameters.ts';

/** Entries that are stored nearly as a request has them. */
export interface Kind {
  readonly what: string;
  /** The beginning of their keys, and of their path. */
  readonly from: string;
  readonly to: string;
  /** `from` is a whole key: others begin with it. */
  readonly isSingle?: true;
  /** A field that holds further fields of the request. */
  readonly nested?: string;
  /** Fields that a request calls otherwise. */
  readonly renamed?: Readonly<Record<string, string>>;
  /** Fields that no request has. */
  readonly internal?: readonly string[];
  /** Fields that count nanoseconds. */
  readonly durations?: readonly string[];
  /** Fields that a request has as JSON in a text. */
  readonly inJson?: readonly string[];
  /** They say what tokens are like. */
  readonly ofTokens?: true;
  readonly added?: Readonly<Record<string, unknown>>;
  readonly seen?: Step['seen'];
  /** In place of `seen`: the beginning of the path that reads them. */
  readonly readAt?: string;
  readonly restricts?: true;
}

function bodyOf(stored: Readonly<Record<string, unknown>>, kind: Kind): Readonly<Record<string, unknown>> {
  const { [kind.nested ?? '']: inner, ...outer } = stored;
  const old = { ...(inner as object | undefined), ...outer };
  const { renamed = {}, durations = [], inJson = [], ofTokens, added = {} } = kind;
  const sent = (name: string, value: unknown): unknown => {
    if (durations.includes(name)) return secondsOf(value);
    return inJson.includes(name) ? JSON.stringify(value) : value;
  };
  const fields = Object.entries(old)
    .filter(([name, value]) => value !== null && !(ofTokens && (name.startsWith('token_') || OLDER_NAMES.has(name))))
    .map(([name, value]) => [renamed[name] ?? name, sent(name, value)] as const);
  return { ...Object.fromEntries(fields), ...(ofTokens ? tokenFields(old) : {}), ...added };
}

/** Stored in other units than a request has; `rotation_policy` would be rejected. */
const ROTATION_FIELDS = new Set(['rotation_period', 'rotation_schedule', 'rotation_window', 'rotation_policy']);

/** Marks a configuration whose credential Coffer would rotate: the source needs it until the cut-over. */
export const rotationEffectOf = (config: Readonly<Record<string, unknown>>): Pick<Step, 'external'> =>
  (numberOf(config.rotation_period) > 0 || config.rotation_schedule) && !config.disable_automated_rotation
    ? { external: true }
    : {};

/** What the operator must do for a configuration that uses plugin identity tokens. */
export function* federationLeftOf(config: Readonly<Record<string, unknown>>): Generator<Found> {
  if (config.identity_token_audience)
    yield {
      left: "clouds' trust in plugin identity tokens",
      why: "Coffer's tokens may have another issuer and subject, so the mount cannot call its cloud yet",
      remedy: "add Coffer's issuer and the mount's subject to the federation in the cloud",
    };
}

export async function* stepsOf(entries: Entries, base: string, kind: Kind): AsyncGenerator<Found> {
  for await (const [name, old] of entries.each<Readonly<Record<string, unknown>>>(kind.from)) {
    if (kind.isSingle && name !== '') continue;
    const path = base + kind.to + name;
    const all = bodyOf(old, kind);
    yield* federationLeftOf(all);
    const body = {
      ...Object.fromEntries(Object.entries(all).filter(([field]) => !ROTATION_FIELDS.has(field))),
      ...('rotation_period' in all && rotationFields(all)),
    };
    const seen = kind.readAt === undefined ? kind.seen : { path: base + kind.readAt + name };
    yield {
      what: kind.what,
      path,
      body,
      ...(kind.internal && omitting(...kind.internal)),
      ...rotationEffectOf(all),
      ...(seen && { seen }),
      ...(kind.restricts && { restricts: true }),
      ...(kind.restricts && kind.readAt === undefined && { replace: 'overwrite' }),
    };
  }
}

export const OF_DIRECTORY = {
  CaseSensitiveNames: 'case_sensitive_names',
  ClientTLSCert: 'client_tls_cert',
  ClientTLSKey: 'client_tls_key',
  EnableSamaccountnameLogin: 'enable_samaccountname_login',
} as const;
