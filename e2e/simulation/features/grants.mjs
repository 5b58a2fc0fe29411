/** Grants that have objects of their own, one for each of the ways of access. A root token makes and withdraws them. */
import { ENDED, UNKNOWN, VALID, inDoubt } from '../ledger.mjs';
import { expiryIn, hasExpired } from '../model/expiry.mjs';
import { ensure } from '../violation.mjs';
import { NO_LOCKOUT } from './password-hash.mjs';
import { WHICH, pick } from './tokens.mjs';
import { ACCESS, PROBE, READER } from './ways-of-access.mjs';

/** None of them lasts for less. */
const TTL_SECONDS = 23 * 3600;
const PARENT = 'path "auth/token/create*" { capabilities = ["update", "sudo"] }';

const isCurrent = (tenant, grant) => hasExpired(tenant.world, grant.expiry) === false;

/** @param {import('../tenant.mjs').Tenant} tenant */
async function checkGrant(tenant, grant) {
  const { way, handle, name, status } = grant;
  if (status === UNKNOWN || !isCurrent(tenant, grant)) return;
  const works = await ACCESS[way].works(tenant.asRoot, handle, name);
  ensure(
    works === (status === VALID),
    works ? 'ended' : 'durable',
    way,
    `${name} ${works ? 'works' : 'does not work'}`,
  );
}

/** @type {import('./index.mjs').Feature} */
export const grants = {
  name: 'grants',
  covers: ['auth/approle', 'auth/scep', 'secret/cubbyhole', 'wrapping', 'mfa', 'managedKeys'],
  isOptional: true,
  needs: ['pki'],
  async setUp(tenant) {
    await tenant.once('POST', 'sys/mounts/probe', { type: 'kv' });
    await tenant.write(PROBE, { value: 'probe' });
    for (const [path, type] of [
      ['guests', 'userpass'],
      ['approle', 'approle'],
    ]) {
      await tenant.once('POST', `sys/auth/${path}`, { type });
      await tenant.write(`sys/auth/${path}/tune`, NO_LOCKOUT);
    }
    await tenant.write('sys/policies/acl/probe', { policy: READER });
    await tenant.write('sys/policies/acl/parent', { policy: PARENT });
    await tenant.write('auth/token/roles/entity', { allowed_entity_aliases: '*', orphan: true });
  },
  actions: {
    grant: {
      args: { way: Object.keys(ACCESS) },
      weight: 6,
      async run(tenant, { way }) {
        if (ACCESS[way].isRootOnly && tenant.namespace) return false;
        const name = tenant.world.newName();
        const expiry = expiryIn(tenant.world, TTL_SECONDS);
        const handle = await ACCESS[way].grant(tenant.asRoot, name);
        for (const secret of [handle.token, handle.secret_id]) if (secret) tenant.world.secrets.add(secret);
        tenant.record('grant', name, { status: VALID, way, handle, expiry });
      },
    },
    withdraw: {
      args: { which: WHICH },
      weight: 5,
      async run(tenant, { which }) {
        const grant = pick(
          tenant.all('grant', { status: VALID }).filter((each) => isCurrent(tenant, each)),
          which,
        );
        if (!grant) return false;
        await ACCESS[grant.way].withdraw(tenant.asRoot, grant.handle, grant.name);
        tenant.update(grant, { status: ENDED });
      },
    },
  },
  kinds: {
    grant: {
      check: checkGrant,
      afterDisaster: inDoubt,
      // The objects of a newer grant are gone, so it cannot even be tried.
      afterRestore: (now, before) => (before && !ACCESS[now.way].comesBack ? now : before),
    },
  },
};
