import type { Method, MethodType } from './mfa-api.ts';

export interface MethodField {
  /** In the request. */
  readonly name: string;
  readonly label: string;
  readonly hint?: string;
  /** Its type is that of the field. */
  readonly initial: string | number | boolean;
  readonly options?: readonly string[];
  readonly required?: true;
  /** Reads do not return it, and each write needs it. */
  readonly secret?: true;
}

/** Form values: numbers are text while they are typed. */
export type MethodValues = Readonly<Record<string, string | boolean>>;

const NAME = { name: 'method_name', label: 'Name', initial: '' } as const;
const USERNAME = {
  name: 'username_format',
  label: 'Username format',
  hint: "Such as {{identity.entity.metadata.email}}. Default: the entity's name.",
  initial: '',
} as const;
const SECRET = { initial: '', required: true, secret: true } as const;

export const METHOD_FIELDS: Readonly<Record<MethodType, readonly MethodField[]>> = {
  totp: [
    NAME,
    { name: 'issuer', label: 'Issuer', hint: 'Shown in authenticator apps.', initial: '', required: true },
    { name: 'enable_self_enrollment', label: 'Let users enroll at login', initial: false },
    { name: 'period', label: 'Period in seconds', initial: 30 },
    { name: 'digits', label: 'Digits', initial: 6, options: ['6', '8'] },
    { name: 'algorithm', label: 'Algorithm', initial: 'SHA1', options: ['SHA1', 'SHA256', 'SHA512'] },
    { name: 'skew', label: 'Periods of clock skew to allow', initial: 1, options: ['0', '1'] },
    { name: 'max_validation_attempts', label: 'Failed passcodes before a pause', initial: 5 },
    { name: 'key_size', label: 'Key size in bytes', initial: 20 },
    { name: 'qr_size', label: 'QR code size in pixels', initial: 200 },
  ],
  duo: [
    NAME,
    { name: 'api_hostname', label: 'API hostname', initial: '', required: true },
    { name: 'integration_key', label: 'Integration key', ...SECRET },
    { name: 'secret_key', label: 'Secret key', ...SECRET },
    USERNAME,
    { name: 'push_info', label: 'Push info', hint: 'URL-encoded pairs, such as from=Coffer&env=prod.', initial: '' },
    { name: 'use_passcode', label: 'Prompt for a passcode', initial: false },
  ],
  okta: [
    NAME,
    { name: 'org_name', label: 'Organization', initial: '', required: true },
    { name: 'base_url', label: 'Domain', initial: 'okta.com', required: true },
    { name: 'api_token', label: 'API token', ...SECRET },
    USERNAME,
    { name: 'primary_email', label: 'Find users by primary email address', initial: false },
  ],
  pingid: [NAME, { name: 'settings_file_base64', label: 'Properties file in base64', ...SECRET }, USERNAME],
};

/** A read names some fields differently than a write. */
const asWritten = (method: Method): Partial<Method> => ({
  ...(method.production === false ? { base_url: 'oktapreview.com' } : {}),
  ...method,
  method_name: method.name,
  push_info: method.pushinfo ?? '',
});

export function valuesOf(type: MethodType, method?: Method): MethodValues {
  const stored = method ? asWritten(method) : {};
  return Object.fromEntries(
    METHOD_FIELDS[type].map(({ name, initial }) => {
      const value = stored[name] ?? initial;
      return [name, typeof value === 'boolean' ? value : String(value)];
    }),
  );
}

/** The fields whose stored values a read does not return. */
export const unreadFields = (method: Method): readonly MethodField[] =>
  METHOD_FIELDS[method.type].filter(({ name }) => asWritten(method)[name] === undefined);

/** All fields, since a write resets those that it leaves out. An empty username format that was not edited stays. */
export const bodyOf = (type: MethodType, values: MethodValues, edits: Partial<MethodValues>): object =>
  Object.fromEntries(
    METHOD_FIELDS[type]
      .filter(({ name }) => name !== USERNAME.name || name in edits)
      .map(({ name, initial }) => [name, typeof initial === 'number' ? Number(values[name]) : values[name]]),
  );
