import type { FieldValues, LoggedRequest } from '@coffer/sdk';
import { rejectIgnoredLimits } from './role.ts';
import type { caFields, otpFields } from './role.ts';

/** The limits that each type of role cannot enforce. */
const FOREIGN_LIMITS = {
  ca: ['cidr_list', 'exclude_cidr_list'],
  otp: ['ttl', 'max_ttl', 'default_critical_options'],
} as const;

const CERTIFICATE_SWITCHES = ['allow_user_certificates', 'allow_host_certificates'] as const;

/** Whether a logged role has a limit of the other type. See `OperationDeclaration.checkLogged`. */
export function checkLoggedRole(
  sent: FieldValues<typeof caFields & typeof otpFields> & { readonly key_type: string },
  { hidden, system }: LoggedRequest,
): string | undefined {
  // Vault has accepted the role, and a role of the type ca must allow a kind of certificate.
  const allowsCertificates = CERTIFICATE_SWITCHES.some((name) => sent[name] || hidden.has(name));
  const isCa = hidden.has('key_type') ? allowsCertificates : sent.key_type === 'ca';
  const type = isCa ? 'ca' : 'otp';
  rejectIgnoredLimits(type, sent, system.defaultLeaseTtlSeconds());
  const missing = FOREIGN_LIMITS[type].filter((name) => hidden.has(name));
  if (missing.length === 0) return undefined;
  const rule = `a role of key_type ${type} rejects the limits that it cannot enforce, unless they hold anyway`;
  return `${rule}: the log hides ${missing.join(', ')}`;
}
