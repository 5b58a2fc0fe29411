/**
 * A token's rights show in which of a few secrets it reads.
 *
 * @import {Tenant} from '../tenant.mjs'
 */
import { isSuccess } from '../client.mjs';
import { ensure } from '../violation.mjs';
import { tokenMay } from './people.mjs';
import { hasOutdatedLogin, isAlive, lasts, leasesOf, requestAs } from './tokens.mjs';

/** They hold no credential, so that no incident is about them. */
export const PROBES = {
  app: 'secret/data/app/probe',
  dev: 'secret/data/shop/dev/probe',
  prod: 'secret/data/shop/prod/probe',
};
/** Only tried where it must be denied. */
const DATABASE = 'database/creds/app';

/** @param {Tenant} tenant @param {import('./tokens.mjs').Token} token @param {string} path */
export async function probe(tenant, token, path) {
  await requestAs(tenant, token, { path, subject: path.includes('shop') ? 'member' : 'token' });
}

/**
 * A renewal that is refused changes nothing, so a check may try it.
 *
 * @param {Tenant} tenant
 * @param {import('../ledger.mjs').Entry} held a token or a lease
 */
async function checkNoRenewal(tenant, held) {
  const isLease = held.kind === 'lease';
  const { token } = isLease ? tenant.get('token', held.token) : held;
  const path = isLease ? 'sys/leases/renew' : 'auth/token/renew-self';
  const body = isLease ? { lease_id: held.leaseId, increment: '72h' } : {};
  const response = await tenant.request('POST', path, body, { token, needs: 'database' });
  ensure(!isSuccess(response), 'ended', `${held.kind}-renewal`, `${held.name} was renewed`);
}

/** A person tries to go on with all that they hold, after any change of their rights. @param {Tenant} tenant @param {string} person */
export async function probePerson(tenant, person) {
  const { isDisabled } = tenant.get('person', person);
  const tokens = tenant.all('token', { person }).filter((token) => isAlive(tenant, token));
  const login = tokens.findLast(({ password }) => password !== undefined);
  if (isDisabled) return login && probe(tenant, login, PROBES.app);
  if (login) {
    const isDenied = (path) => !tokenMay(tenant, login, 'read', path);
    const denied = [...Object.values(PROBES), DATABASE].filter(isDenied);
    const granted = tenant.world.random.sample(
      Object.values(PROBES).filter((path) => !isDenied(path)),
      1,
    );
    for (const path of [...denied, ...granted]) await probe(tenant, login, path);
  }
  const outdated = tokens.findLast((token) => hasOutdatedLogin(tenant, token));
  if (outdated) await checkNoRenewal(tenant, outdated);
  for (const lease of leasesOf(tenant, tokens).filter((each) => lasts(tenant, each))) {
    const token = tenant.get('token', lease.token);
    if (!tokenMay(tenant, token, 'read', lease.path)) await checkNoRenewal(tenant, lease);
  }
}
