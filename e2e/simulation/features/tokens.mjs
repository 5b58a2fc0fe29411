/**
 * Child, orphan and batch tokens, renewals and revocations.
 *
 * @import {Token} from '../model/tokens.mjs'
 * @import {Tenant} from '../tenant.mjs'
 */
import { REJECTED, isSuccess } from '../client.mjs';
import { UNKNOWN, inDoubt, keepRevocation } from '../ledger.mjs';
import { expiryIn } from '../model/expiry.mjs';
import { USERS, personOf } from '../model/people.mjs';
import { endTokens, hasOutdatedLogin, isAccepted, recordToken, requestAs } from '../model/tokens.mjs';
import { PROBES, probe } from '../model/probes.mjs';
import { ensure } from '../violation.mjs';
import { tokenOf } from './logins.mjs';

const CHILD_TTL_SECONDS = 2 * 3600;

export const WHICH = ['newest', 'oldest'];

/** @template T @param {T[]} entries oldest first @param {string} which @returns {T | undefined} */
export const pick = (entries, which) => entries.at(which === 'newest' ? -1 : 0);

/** @param {Tenant} tenant @param {{user: string, which: string}} args @returns {Token | undefined} */
export function heldToken(tenant, { user, which }) {
  const tokens = tenant.all('token', { person: personOf(tenant, user).name });
  return pick(
    tokens.filter((token) => isAccepted(tenant, token)),
    which,
  );
}

/** @param {Tenant} tenant @param {Token} token */
async function checkToken(tenant, token) {
  const state = isAccepted(tenant, token);
  if (state === undefined) return;
  if (state === false) {
    const works = await tenant.accepts('GET', 'auth/token/lookup-self', undefined, token.token);
    ensure(!works, token.isReported ? 'verdict' : 'ended', 'token', `${token.name} of ${token.person} is accepted`);
    return;
  }
  await probe(tenant, token, token.isTemporary ? PROBES.prod : PROBES.app);
}

/** @type {import('./index.mjs').Feature} */
export const tokens = {
  name: 'tokens',
  covers: ['tokens'],
  actions: {
    'create-token': {
      args: { user: USERS, type: ['child', 'orphan', 'batch'] },
      weight: 4,
      async run(tenant, { user, type }) {
        const creator = await tokenOf(tenant, user, ({ isBatch, isTemporary }) => !isBatch && !isTemporary);
        if (!creator) return false;
        const isOrphan = type === 'orphan';
        const path = `auth/token/${isOrphan ? 'create-orphan' : 'create'}`;
        const body = { ttl: CHILD_TTL_SECONDS, type: type === 'batch' ? 'batch' : 'service' };
        const response = await requestAs(tenant, creator, { path, body });
        if (!isSuccess(response)) return REJECTED;
        const parent = isOrphan ? undefined : creator.name;
        const links = { person: creator.person, creator: creator.name, parent, isOrphan };
        const staysRestricted = isOrphan && creator.hasEntity && tenant.get('person', creator.person).isRestricted;
        const rights = { policies: creator.policies, staysRestricted, ttlSecondsMax: CHILD_TTL_SECONDS };
        recordToken(tenant, response.body.auth, { ...links, ...rights });
      },
    },
    'renew-token': {
      args: { user: USERS, which: WHICH },
      weight: 3,
      async run(tenant, args) {
        const token = heldToken(tenant, args);
        if (!token || token.isBatch || token.isTemporary || hasOutdatedLogin(tenant, token)) return false;
        const response = await tenant.request('POST', 'auth/token/renew-self', {}, { token: token.token });
        if (!isSuccess(response)) {
          if (response.isRepeated) tenant.update(token, { status: UNKNOWN });
          return REJECTED;
        }
        tenant.update(token, { expiry: expiryIn(tenant.world, response.body.auth.lease_duration) });
      },
    },
    'revoke-token': {
      callsOut: true,
      args: { user: USERS, which: WHICH, client: ['api', 'cli'] },
      async run(tenant, args) {
        const token = heldToken(tenant, args);
        if (!token) return false;
        if (args.client === 'cli') await tenant.mustCommand(`token revoke ${token.token}`);
        else await tenant.write('auth/token/revoke', { token: token.token, ...(token.isBatch && { batch: true }) });
        // The CLI waits for the leases.
        endTokens(tenant, [token], { isReported: args.client === 'cli' });
      },
    },
  },
  kinds: { token: { check: checkToken, afterRestore: keepRevocation, afterDisaster: inDoubt } },
};
