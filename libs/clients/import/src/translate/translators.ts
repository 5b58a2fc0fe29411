import { approle } from './approle.ts';
import type { CoreTranslator } from './core.ts';
import { database } from './database.ts';
import { identity } from './identity.ts';
import { kv } from './kv.ts';
import { plainSettings } from './plain-settings.ts';
import type { MountTranslator } from './mount.ts';
import { passwordPolicies, policies } from './policies.ts';
import { pki } from './pki.ts';
import { rateLimits } from './quotas.ts';
import { factorMethods, factorRules } from './second-factors.ts';
import { ssh } from './ssh.ts';
import { tokenRoles, tokens } from './tokens.ts';
import { totp } from './totp.ts';
import { transit } from './transit.ts';
import { userpass } from './userpass.ts';

/** One for each type of mount whose data comes along. */
export const MOUNT_TRANSLATORS: readonly MountTranslator[] = [
  kv,
  transit,
  pki,
  database,
  ssh,
  totp,
  userpass,
  approle,
  identity,
  ...plainSettings,
];

/** Before the mounts, which name them. */
export const FIRST: readonly CoreTranslator[] = [passwordPolicies, factorMethods];

/** After the mounts and entities that they name. */
export const LAST: readonly CoreTranslator[] = [policies, rateLimits, tokenRoles, tokens, factorRules];

/** Entries of the server itself that nobody will miss, by the beginning of their keys. */
export const UNNEEDED: Readonly<Record<string, string>> = {
  'core/cluster/': 'the cluster has its own',
  'core/hsm/': 'keys of the seal',
  'core/index-header-hmac-key': 'the cluster has its own',
  'core/initialize-lock': 'a note of the other program',
  'core/keyring': 'keys of the encryption',
  'core/leader/': 'the cluster has its own',
  'core/lock': 'the cluster has its own',
  'core/master': 'keys of the encryption',
  'core/raft/': 'the cluster has its own',
  'core/root-key': 'keys of the encryption',
  'core/seal-config': 'the cluster has its own',
  'core/recovery-': 'the cluster has its own',
  'core/shamir-kek': 'keys of the seal',
  'core/versions/': 'the versions of the other program',
  'core/wrapping/': 'a key for answers that the other server wrapped',
  'sys/counters/': 'statistics',
  'sys/expire/token/': 'found by the leases',
  'sys/mfa/totpkeys/': 'second factors of users that are gone',
  'sys/token/accessor/': 'found by the tokens',
  'sys/token/parent/': 'found by the tokens',
  'sys/token/salt': 'hashes are made anew',
};

/** Of the others, those of which more can be said than that nothing reads them. */
export const STAYS: Readonly<Record<string, string>> = {
  'sys/expire/id/':
    'leases of secrets: what they gave out stays good, and nobody revokes it. Revoke them on the old server before you turn it off',
  'core/audit': 'audit devices: their files belong to a machine. Enable them here with "audit enable"',
  'core/local-audit': 'audit devices: their files belong to a machine. Enable them here with "audit enable"',
  'namespaces/': 'a namespace with a seal of its own: only its own keys open it',
  'sys/token/id/': 'tokens of namespaces name them by ids that they had there: clients log in again',
};
