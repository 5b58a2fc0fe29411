import { approle } from './approle.ts';
import { authSettings } from './auth-settings.ts';
import { awsAuth } from './aws-auth.ts';
import { azureAuth, gcpAuth } from './cloud-auth.ts';
import type { CoreTranslator } from './core.ts';
import { ENGINE_TRANSLATORS } from './engines.ts';
import type { Left } from './found.ts';
import { identity } from './identity.ts';
import { ldapAuth } from './ldap-auth.ts';
import type { MountTranslator } from './mount.ts';
import { passwordPolicies, policies } from './policies.ts';
import { rateLimits } from './quotas.ts';
import { factorMethods, factorRules } from './second-factors.ts';
import { builtInTuning, systemSettings } from './system-settings.ts';
import { tokenRoles, tokens } from './tokens.ts';
import { userpass } from './userpass.ts';

/** One for each type of mount whose data comes along. */
export const MOUNT_TRANSLATORS: readonly MountTranslator[] = [
  ...ENGINE_TRANSLATORS,
  userpass,
  approle,
  awsAuth,
  azureAuth,
  gcpAuth,
  ldapAuth,
  ...authSettings,
  identity,
];

/** Before the mounts, which name them. */
export const FIRST: readonly CoreTranslator[] = [passwordPolicies, factorMethods];

/** Before everything that names them. */
export const POLICIES: readonly CoreTranslator[] = [policies];

/** After the mounts and entities that they name, and before anybody can log in. */
export const RESTRICTIONS: readonly CoreTranslator[] = [builtInTuning, factorRules];

/** Tokens need their configured auth methods. Rate limits come last, since they would apply to the import. */
export const LAST: readonly CoreTranslator[] = [tokenRoles, tokens, ...systemSettings, rateLimits];

const OWN = 'Coffer has its own';
const SEAL_KEYS = 'barrier and seal keys: Coffer has its own';

/** Entries of the server itself that are not needed, by key prefix. */
export const UNNEEDED: Readonly<Record<string, string>> = {
  'core/canary-keyring': SEAL_KEYS,
  'core/cluster/': OWN,
  'core/hsm/': SEAL_KEYS,
  'core/index-header-hmac-key': OWN,
  'core/initialize-lock': OWN,
  'core/keyring': SEAL_KEYS,
  'core/leader/': OWN,
  'core/lock': OWN,
  'core/master': SEAL_KEYS,
  'core/raft/': OWN,
  'core/root-key': SEAL_KEYS,
  'core/seal-config': OWN,
  'core/recovery-': OWN,
  'core/shamir-kek': SEAL_KEYS,
  'core/versions/': 'version history of the source',
  'core/wrapping/': OWN,
  'audit/': 'salts of audit devices: a new device gets its own',
  'pki-certificate-counts/': 'usage statistics',
  'sys/billing/': 'usage statistics',
  'sys/counters/': 'usage statistics',
  'sys/expire/id/auth/': 'expiry times of tokens that are not imported',
  'sys/expire/token/': 'index, rebuilt from the leases',
  'sys/mfa/totpkeys/': 'TOTP keys of deleted entities',
  'sys/quotas/default_rate_limit_exempt_paths_toggle': 'internal flag of the source',
  'sys/token/accessor/': 'index, rebuilt from the tokens',
  'sys/token/parent/': 'index, rebuilt from the tokens',
  'sys/token/salt': OWN,
};

/** Other entries that are not imported, by key prefix. */
export const STAYS: Readonly<Record<string, Left>> = {
  'sys/expire/id/': {
    left: 'leases of secrets',
    why: 'their secrets engine or namespace has no imported leases: the credentials stay valid, and Coffer never revokes them',
    remedy: 'revoke them in the source before you shut it down',
  },
  'core/login/': {
    left: 'user lockouts',
    notice: true,
    why: 'locked users can try to log in again',
    remedy: 'disable the entities of those who must stay locked out',
  },
  'core/plugin-catalog/': {
    left: 'registered plugins',
    notice: true,
    why: 'their programs are not in the storage; their mounts are imported only if they are registered in Coffer',
    remedy: 'register them in Coffer, and import again',
  },
  'core/plugin-runtime-catalog/': {
    left: 'plugin runtimes',
    notice: true,
    why: 'Coffer does not run plugins in containers',
    remedy: 'register the binaries of these plugins in Coffer',
  },
  'namespaces/': {
    left: 'namespaces with their own seal',
    why: 'only their own keys decrypt them, so none of their data is imported',
    remedy: 'copy their data through the API',
  },
  'sys/token/id/': {
    left: 'tokens of namespaces',
    why: 'they are invalid in Coffer',
    remedy: 'have their clients log in again',
  },
};
