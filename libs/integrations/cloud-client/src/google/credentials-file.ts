import { describeInvalidJson, isUrl } from '@coffer/kernel';
import { isPlainAddress } from '../plain-address.ts';

/** The types of Google's credentials files, with the members that each needs. */
const REQUIRED = {
  service_account: ['client_email', 'private_key'],
  external_account: ['audience', 'subject_token_type', 'credential_source'],
  external_account_authorized_user: ['client_id', 'client_secret', 'refresh_token'],
  authorized_user: ['client_id', 'client_secret', 'refresh_token'],
  impersonated_service_account: ['service_account_impersonation_url', 'source_credentials'],
} as const;
/** Members with a URL to which credentials are sent. */
const URLS = ['token_uri', 'token_url', 'service_account_impersonation_url'];

type Members = Readonly<Record<string, unknown>>;

export type CredentialsFile = Members & { readonly type: keyof typeof REQUIRED };

/** @param refuse makes the error; it is given nothing secret */
export function parseCredentials(text: string, refuse: (reason: string) => Error): CredentialsFile {
  let parsed: unknown;
  try {
    parsed = JSON.parse(text);
  } catch {
    throw refuse(`expected a Google credentials file in JSON, but it is ${describeInvalidJson(text)}`);
  }
  return validated(parsed, refuse);
}

function validated(parsed: unknown, refuse: (reason: string) => Error): CredentialsFile {
  const members = (parsed ?? {}) as Members;
  const { type = null, credential_source: source } = members;
  if (typeof type !== 'string' || !Object.hasOwn(REQUIRED, type))
    throw refuse(`expected a "type" of ${Object.keys(REQUIRED).join(', ')}; found ${JSON.stringify(type)}`);
  const file = members as CredentialsFile;
  const missing = REQUIRED[file.type].filter((name) => !file[name]);
  if (missing.length > 0) throw refuse(`expected ${missing.join(', ')}`);
  const unsafe = URLS.find((name) => file[name] !== undefined && !isSafeUrl(file[name]));
  if (unsafe !== undefined) throw refuse(`expected a ${unsafe} that begins with "https://"`);
  // For these, Google's library makes connections of its own, without the proxy or a timeout.
  if ((source as Members | undefined)?.['certificate'])
    throw refuse('credential_source: expected a file, a URL, an executable or AWS; certificates are not supported');
  if (file.type === 'impersonated_service_account') validated(file['source_credentials'], refuse);
  return file;
}

const isSafeUrl = (url: unknown): boolean =>
  typeof url === 'string' && isUrl(url) && /^https?:/.test(url) && !isPlainAddress(url);

/** What no error may quote. */
export const secretsOf = (file: Members): readonly string[] => [
  ...[file['client_secret'], file['refresh_token']].filter((secret) => typeof secret === 'string'),
  ...(file['type'] === 'impersonated_service_account' ? secretsOf(file['source_credentials'] as Members) : []),
];
