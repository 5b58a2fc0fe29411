/**
 * The tokens that people hold, and what ends with them: "When access is withdrawn" in docs/concepts/tokens.md.
 *
 * @import {Entry, Status} from '../ledger.mjs'
 * @import {Tenant} from '../tenant.mjs'
 *
 * @typedef {Entry & object} Token
 * @property {string} token
 * @property {string} accessor
 * @property {string} person from whose login it descends
 * @property {string} [parent]
 * @property {string} [creator] also of an orphan
 * @property {string} [password] the entry with which it logged in
 * @property {string[]} policies
 * @property {boolean} hasEntity
 * @property {boolean} isBatch
 * @property {boolean} [isOrphan] created as one
 * @property {boolean} [staysRestricted] an orphan whose creator's entity had the policy `no-database` at the time
 * @property {boolean} [isTemporary] for on-call access
 * @property {import('./expiry.mjs').Expiry} expiry
 */
import { describeResponse, isSuccess } from '../client.mjs';
import { ENDED, ENDING, UNKNOWN, VALID } from '../ledger.mjs';
import { ensure } from '../violation.mjs';
import { expiryIn, hasExpired } from './expiry.mjs';
import { tokenMay } from './people.mjs';

/**
 * @param {Tenant} tenant
 * @param {object} auth of a response
 * @param {Partial<Token> & {ttlSecondsMax?: number}} fields the policies are the model's, and not the response's
 * @returns {Token}
 */
export function recordToken(tenant, auth, { ttlSecondsMax = Infinity, ...fields }) {
  const { world } = tenant;
  ensure(auth.lease_duration <= ttlSecondsMax, 'ended', 'token', `a new one lasts for ${auth.lease_duration} s`);
  world.secrets.add(auth.client_token);
  return tenant.record('token', world.newName('token'), {
    status: VALID,
    token: auth.client_token,
    accessor: auth.accessor,
    policies: [],
    hasEntity: Boolean(auth.entity_id),
    isBatch: auth.token_type === 'batch',
    expiry: expiryIn(world, auth.lease_duration),
    ...fields,
  });
}

/** @param {Tenant} tenant @param {Token} token @returns {boolean | undefined} whether it, and so its leases, still last */
export function isAlive(tenant, token) {
  const expired = hasExpired(tenant.world, token.expiry);
  const parent = token.parent && tenant.get('token', token.parent);
  const isParentAlive = parent ? isAlive(tenant, parent) : true;
  if (token.status === ENDED) return false;
  if (token.status === UNKNOWN) return undefined;
  if (expired || isParentAlive === false) return false;
  return expired === false && isParentAlive ? true : undefined;
}

/** @param {Tenant} tenant @param {Token} token @returns {boolean | undefined} whether requests with it are accepted */
export function isAccepted(tenant, token) {
  const isDisabled = token.hasEntity && tenant.get('person', token.person).isDisabled;
  return isDisabled ? false : isAlive(tenant, token);
}

/** @param {Tenant} tenant @param {Entry} lease @returns {boolean | undefined} false if it has ended, or has to */
export function lasts(tenant, lease) {
  if (lease.status === UNKNOWN) return undefined;
  const expired = hasExpired(tenant.world, lease.expiry);
  const token = tenant.get('token', lease.token);
  const isTokenAlive = token && isAlive(tenant, token);
  if (lease.status !== VALID || expired || isTokenAlive === false) return false;
  return expired === false && isTokenAlive ? true : undefined;
}

/** @param {Tenant} tenant @param {Token} token @returns {boolean} whether its login would no longer be accepted */
export function hasOutdatedLogin(tenant, token) {
  if (token.password === undefined) return false;
  const { policies } = tenant.get('person', token.person);
  const hasLostPolicy = token.policies.some((name) => name !== 'default' && !policies.includes(name));
  return hasLostPolicy || tenant.get('password', token.password)?.status === ENDED;
}

/** @param {Tenant} tenant @param {Token} token @param {'parent' | 'creator'} link @returns {Token[]} with the token */
export const descendantsOf = (tenant, token, link = 'parent') => [
  token,
  ...tenant.all('token', { [link]: token.name }).flatMap((child) => descendantsOf(tenant, child, link)),
];

/** @param {Tenant} tenant @param {Entry[]} leases @param {{isReported?: boolean}} [how] a report has confirmed it */
export function endLeases(tenant, leases, { isReported = false } = {}) {
  for (const lease of leases) {
    if (isReported) tenant.update(lease, { status: ENDED, isReported });
    else if (lease.status === VALID) tenant.update(lease, { status: ENDING });
  }
}

/** @param {Tenant} tenant @param {Token[]} tokens */
export const leasesOf = (tenant, tokens) => tokens.flatMap(({ name }) => tenant.all('lease', { token: name }));

/** Ends them with their children and leases. @param {Tenant} tenant @param {Token[]} tokens */
export function endTokens(tenant, tokens, how = {}) {
  const all = tokens.flatMap((token) => descendantsOf(tenant, token));
  for (const token of all) tenant.update(token, { status: ENDED, isReported: how.isReported });
  endLeases(tenant, leasesOf(tenant, all), how);
}

/**
 * Sends a request with a person's token, and compares its outcome with what the token may do.
 *
 * @param {Tenant} tenant
 * @param {Token} token
 * @param {{path: string, body?: object, subject?: string} & import('../client.mjs').Options} request a write has a body
 */
export async function requestAs(tenant, token, { path, body, subject = 'token', ...options }) {
  const expectation = () => tokenMay(tenant, token, body ? 'update' : 'read', path) && isAccepted(tenant, token);
  const before = expectation();
  const response = await tenant.request(body ? 'POST' : 'GET', path, body, { ...options, token: token.token });
  if (expectation() !== before) return response;
  const detail = `${token.name} of ${token.person} at ${path}: ${describeResponse(response).slice(0, 200)}`;
  if (before === true) {
    ensure(response.status !== 403, 'durable', 'token', detail);
    tenant.ensureServed(path, response);
  }
  const hasEnded = isAccepted(tenant, token) === false;
  if (before === false)
    ensure(!isSuccess(response), token.isReported ? 'verdict' : 'ended', hasEnded ? 'token' : subject, detail);
  return response;
}
