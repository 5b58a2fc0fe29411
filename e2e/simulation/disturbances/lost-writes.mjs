/**
 * What a disaster has lost by the ledger: the report must name it, and `repeat-revocations` must end the access again.
 *
 * @import {Entry, Ledger} from '../ledger.mjs'
 * @import {Tenant} from '../tenant.mjs'
 * @import {World} from '../world/world.mjs'
 *
 * @typedef {object} Loss Of the last disaster, until the failback.
 * @property {import('../../harness/sites.mjs').Site} site
 * @property {() => Promise<void>} revokeSite gives it up, so that no failback follows
 * @property {{lost: Ledger, shared: Ledger, promoted: Ledger}} ledgers of the lost site, at the cut of the link, and
 *   after the promotion
 * @property {number} restores their number at the time
 * @property {LostWrite[]} credentials in other systems
 *
 * @typedef {object} LostWrite
 * @property {string} kind
 * @property {string} name
 * @property {(object: object) => boolean} [isNamedBy] an object of the report. Without it, the report may omit it
 * @property {() => unknown} [record] brings the ledger up to `repeat-revocations`,
 *   and does by hand what the manual leaves to the operator
 */
import { isDeepStrictEqual } from 'node:util';
import { describeResponse, isSuccess } from '../client.mjs';
import { recordDeletion } from '../features/logins.mjs';
import { pathOf } from '../features/mounts.mjs';
import { unlock } from '../features/namespaces.mjs';
import { ACCESS } from '../features/ways-of-access.mjs';
import { ENDED, UNKNOWN, VALID, idOf } from '../ledger.mjs';
import { hasExpired } from '../model/expiry.mjs';
import { endLeases, endTokens, leasesOf } from '../model/tokens.mjs';
import { ensure } from '../violation.mjs';

/** Repeating these could grant access or destroy data, so the report only names them. */
const BY_HAND = [
  ...['delete-policy', 'narrow-policy', 'require-mfa', 'roll-back-policy', 'restrict-managed-key'],
  ...['delete-entity', 'leave-group', 'leave-child-group', 'delete-group', 'delete-namespace'],
  ...['change-password', 'delete-cubbyhole-secret'],
];

const isIn = (tenant, object) => object.namespace === (tenant.namespace && `${tenant.namespace}/`);
const named = (tenant, type, name) => (object) => isIn(tenant, object) && object.type === type && object.name === name;
const mentions = (object, ids) => ids.some((id) => id && JSON.stringify([object.name, object.details]).includes(id));
const isBatchRevocation = (object) => object.type.startsWith('batch-token');
const isWithdrawn = (lost, shared) => lost.status === ENDED && shared?.status === VALID;

/** @param {Ledger} ledger @param {Entry} token @returns {Entry[]} with the token */
function ancestorsOf(ledger, token) {
  const parent = token.parent && ledger.get({ ...token, name: token.parent });
  return [token, ...(parent ? ancestorsOf(ledger, parent) : [])];
}

/** The command also ends what a withdrawn user or entity has obtained since the promotion. @param {Tenant} tenant */
function doubtTokensOf(tenant, person) {
  for (const token of tenant.all('token', { person, status: VALID })) tenant.update(token, { status: UNKNOWN });
}

/** @param {Tenant} tenant @returns {Partial<LostWrite>[]} */
function lostToken(tenant, lost, shared, ledgers) {
  if (!isWithdrawn(lost, shared)) return [];
  const line = ancestorsOf(ledgers.shared, shared);
  const person = ledgers.lost.get({ ...lost, kind: 'person', name: lost.person });
  const hasLasted = ({ status, expiry }) => status === VALID && hasExpired(tenant.world, expiry) === false;
  if (!line.every(hasLasted) || person.isDeleted || person.isDisabled) return [];
  const accessors = line.map(({ accessor }) => accessor);
  const isNamedBy = (object) => mentions(object, accessors) || (lost.isBatch && isBatchRevocation(object));
  return [{ isNamedBy, record: () => endTokens(tenant, [lost]) }];
}

/** @param {Tenant} tenant @returns {Partial<LostWrite>[]} */
function lostPerson(tenant, lost, shared, { promoted }) {
  if (!shared || shared.isDeleted) return [];
  const now = tenant.get('person', lost.name);
  const hasNewPassword = tenant.all('password', { person: lost.name }).some((entry) => promoted.get(entry) !== entry);
  const isUnchanged = promoted.get(lost) === now && !hasNewPassword && lost.entity === shared.entity;
  const naming = (isNamedBy) => (isUnchanged ? { isNamedBy } : {});
  const isOfEntity = (type) => (object) => object.type === type && mentions(object, [shared.entity]);
  const deletion = {
    ...naming(named(tenant, 'user', lost.name)),
    async record() {
      if (!isUnchanged) await tenant.must('DELETE', `auth/userpass/users/${lost.name}`);
      recordDeletion(tenant, now);
      doubtTokensOf(tenant, lost.name);
    },
  };
  const disabling = {
    ...naming(isOfEntity('entity')),
    async record() {
      if (!isUnchanged) await tenant.write(`identity/entity/id/${now.entity}`, { disabled: true });
      tenant.update(now, { isDisabled: true });
      endLeases(tenant, leasesOf(tenant, tenant.all('token', { person: lost.name, hasEntity: true })));
      doubtTokensOf(tenant, lost.name);
    },
  };
  const hasLeftGroup = shared.groups.some((group) => !lost.groups.includes(group));
  const hasLostPolicy = shared.policies.some((policy) => !lost.policies.includes(policy));
  return [
    ...(lost.isDeleted ? [deletion] : []),
    ...(lost.isDisabled && !shared.isDisabled ? [disabling] : []),
    ...(hasLeftGroup ? [naming(isOfEntity('group-member'))] : []),
    ...(hasLostPolicy ? [naming(named(tenant, 'user', lost.name))] : []),
  ];
}

/** @param {Tenant} tenant @returns {Partial<LostWrite>[]} */
function lostGrant(tenant, lost, shared) {
  const { way, handle, name } = lost;
  // A batch token is valid even on a site that never saw it issued.
  const isBatch = way === 'revoke-batch-token';
  const isLost = isBatch ? lost.status === ENDED : isWithdrawn(lost, shared);
  if (!isLost || hasExpired(tenant.world, lost.expiry) !== false) return [];
  const ids = [name, handle.accessor, handle.parent?.accessor, handle.secret_id_accessor, handle.serial_number];
  async function record() {
    if (BY_HAND.includes(way)) await ACCESS[way].withdraw(tenant.asRoot, handle, name);
    tenant.update(lost, { status: ENDED });
  }
  return [{ isNamedBy: (object) => (isBatch ? isBatchRevocation(object) : mentions(object, ids)), record }];
}

/** @param {Tenant} tenant @returns {Partial<LostWrite>[]} */
function lostLock(tenant, lost, shared) {
  if (!lost.isLocked || shared.isLocked || tenant.get('lock', 'api') !== shared) return [];
  const isNamedBy = (object) => object.type === 'namespace' && object.name === `${tenant.namespace}/`;
  return [{ isNamedBy, record: () => tenant.record('lock', 'api', lost) }];
}

/** @param {Tenant} tenant @returns {Partial<LostWrite>[]} */
function lostPolicy(tenant, lost, shared) {
  if (lost.rules.length >= shared.rules.length) return [];
  // Whether a deletion is repeated depends on the other policies.
  async function record() {
    if (lost.rules.length > 0) return;
    const response = await tenant.insist('DELETE', `sys/policies/acl/${lost.name}`);
    if (isSuccess(response)) tenant.update(lost, { rules: [] });
  }
  return [{ isNamedBy: named(tenant, 'policy', lost.name), record }];
}

/** By the kind of entry. Each gets the entry as the lost site had it, and as it was when the link was cut. */
const LOST_WRITES = {
  token: lostToken,
  person: lostPerson,
  grant: lostGrant,
  policy: lostPolicy,
  lock: lostLock,
  password: (tenant, lost, shared) =>
    isWithdrawn(lost, shared) ? [{ isNamedBy: named(tenant, 'user', lost.person) }] : [],
  lease: (tenant, lost, shared) =>
    isWithdrawn(lost, shared) ? [{ record: () => tenant.update(lost, { status: ENDED }) }] : [],
  certificate(tenant, lost, shared) {
    if (!isWithdrawn(lost, shared) || hasExpired(tenant.world, lost.expiry) !== false) return [];
    const record = () => tenant.update(lost, { status: ENDED });
    return [{ isNamedBy: (object) => mentions(object, [lost.name]), record }];
  },
  secret(tenant, lost, shared) {
    const isCertain = lost.versions.length === 1 && shared?.versions.length === 1;
    const isLost = isCertain && !isDeepStrictEqual(lost.versions, shared.versions);
    return isLost ? [{ isNamedBy: named(tenant, 'secret', lost.name) }] : [];
  },
};

/** @param {World} world @param {Loss} loss @returns {LostWrite[]} */
export function lostChanges(world, { ledgers }) {
  return Object.entries(LOST_WRITES).flatMap(([kind, describe]) =>
    ledgers.lost.all({ kind }).flatMap((lost) => {
      const [shared, now] = [ledgers.shared.get(lost), world.ledger.get(lost)];
      if (lost === shared || !now) return [];
      // If the new primary has made the same change since, the sites do not differ.
      const mayBeOmitted = kind !== 'person' && now !== ledgers.promoted.get(lost);
      const writes = describe(world.tenants.get(lost.namespace), lost, shared, ledgers);
      return writes.map((write) => ({
        ...write,
        kind,
        name: idOf(lost),
        ...(mayBeOmitted && { isNamedBy: undefined }),
      }));
    }),
  );
}

/** @param {Tenant} tenant @returns {Promise<LostWrite[]>} the passwords that Coffer has, and the database rejects */
async function lostPasswords(tenant) {
  const lost = [];
  const response = await tenant.request('POST', 'database/check/main', {}, { needs: 'database' });
  if (/password authentication failed/.test(describeResponse(response)))
    lost.push({ kind: 'root-password', name: 'main', isNamedBy: named(tenant, 'connection', 'main') });
  for (const { kind, name } of tenant.all('static-role'))
    if (!(await tenant.world.database.accepts(await tenant.read(`database/static-creds/${name}`))))
      lost.push({ kind, name, isNamedBy: named(tenant, kind, name) });
  return lost;
}

/**
 * Call it after the promotion, and before the runbooks replace the passwords.
 *
 * @param {World} world
 * @param {Set<string>} names that the lost site created in other systems after the cut of the link
 * @returns {Promise<LostWrite[]>}
 */
export async function lostCredentials(world, names) {
  const lost = [...names].map((name) => ({
    kind: 'credential',
    name,
    isNamedBy: (object) => mentions(object, [name]) || object.type === 'unfinished-operation',
  }));
  for (const tenant of world.tenants.values()) {
    await unlock(tenant);
    lost.push(...(await lostPasswords(tenant)));
  }
  return lost;
}

/**
 * @param {World} world
 * @param {Loss} loss
 * @returns {Promise<LostWrite[]>} the key versions that only the lost site has
 */
export async function lostCiphertexts(world, { ledgers }) {
  const lost = [];
  for (const entry of ledgers.lost.all({ kind: 'ciphertext' }).filter((each) => !ledgers.shared.get(each))) {
    const { namespace, ciphertext, version } = entry;
    const tenant = world.tenants.get(namespace);
    if (version < tenant.get('transit-key', 'orders').oldestVersion) continue;
    if (isSuccess(await tenant.request('POST', `${pathOf(tenant, 'transit')}/decrypt/orders`, { ciphertext })))
      continue;
    const isNamedBy = (object) => isIn(tenant, object) && object.details?.lost_versions?.includes(version);
    lost.push({ kind: 'transit-key', name: `version ${version}`, isNamedBy });
  }
  return lost;
}

/** @param {object[]} objects of a report that is `complete` @param {LostWrite[]} writes */
export function checkReport(objects, writes) {
  const listed = objects.map(({ type, namespace, name }) => `${type} ${namespace}${name}`).join(', ');
  for (const { kind, name, isNamedBy } of writes)
    ensure(!isNamedBy || objects.some(isNamedBy), 'verdict', `lost ${kind}`, `${name} is not among ${listed}`);
}

/** Of an incomplete report, only revocations of certificates and batch tokens are repeated. @param {World} world */
export function doubtBatchTokens({ ledger }) {
  for (const token of ledger.all({ kind: 'token', status: VALID, isBatch: true }))
    ledger.record({ ...token, status: UNKNOWN });
}
