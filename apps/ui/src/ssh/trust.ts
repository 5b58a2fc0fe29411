import { quoted } from '../api/copies.ts';
import type { Copies } from '../api/copies.ts';

const FILE = '/etc/ssh/trusted-user-ca.pub';

/** How hosts, and users, come to trust an authority. @param line its public key, as `authorized_keys` has it */
export function trustIn(line: string): Copies {
  // The comment after the key is any text, and root runs these lines.
  const key = line.split(/\s+/, 2).join(' ');
  return {
    'For hosts': `echo ${quoted(key)} > ${FILE}\necho 'TrustedUserCAKeys ${FILE}' >> /etc/ssh/sshd_config\nsystemctl reload ssh`,
    "For users' known_hosts": `@cert-authority * ${key}`,
  };
}
