/**
 * The people of a namespace, and what they may do. The decisions are those of the access model.
 *
 * @import {Entry} from '../ledger.mjs'
 * @import {Tenant} from '../tenant.mjs'
 *
 * @typedef {Entry & object} Person Its name is the user's name in the auth method.
 * @property {string} user as steps name them. Whoever replaces a person has the same `user`
 * @property {string} entity
 * @property {string[]} policies of the user
 * @property {string[]} groups each has the policy of its name
 * @property {boolean} [isRestricted] the entity has the policy `no-database`
 * @property {boolean} [isDisabled]
 * @property {boolean} [isDeleted] the user
 * @property {boolean} [isOffboarded]
 * @property {boolean} [isLost] a rollback went back to before they came
 */
import { permits } from '../../access/model/decide.mjs';
import { VALID } from '../ledger.mjs';

/** Steps name these. The approver `pat` is always there. */
export const USERS = ['ann', 'bob', 'cat'];

const reading = (...paths) => paths.map((path) => ({ path, capabilities: ['read'] }));
const readerOf = (environment) => reading(`secret/data/shop/${environment}/*`, `database/creds/shop-${environment}`);

/** What the roles of the project `shop` read, by the table in docs/concepts/projects.md. `prod` is protected. */
export const PROJECT_ROLES = {
  developer: readerOf('dev'),
  approver: readerOf('dev'),
  owner: readerOf('dev'),
  reader: readerOf('prod'),
  'on-call': [],
};

/** @param {Tenant} tenant @param {string} user @returns {Person} */
export const personOf = (tenant, user) => tenant.all('person', { user }).findLast(({ isLost }) => !isLost);

/** @param {Tenant} tenant @param {Person} person @returns {string[]} */
export const rolesOf = (tenant, person) =>
  tenant.all('member', { person: person.name, status: VALID }).map(({ role }) => role);

/** @param {Tenant} tenant @param {Person} person */
function rulesOfEntity(tenant, person) {
  const policies = [...person.groups, ...(person.isRestricted ? ['no-database'] : [])];
  return [...rulesOf(tenant, policies), ...rolesOf(tenant, person).flatMap((role) => PROJECT_ROLES[role])];
}

const rulesOf = (tenant, policies) => policies.flatMap((name) => tenant.get('policy', name)?.rules ?? []);

const allows = (rules, operation, path) =>
  permits({ policies: [{ namespace: '', name: 'all', rules }] }, { operation, path });

/** Whether its policies allow it, even if it has ended. @param {Tenant} tenant @param {import('./tokens.mjs').Token} token */
export function tokenMay(tenant, token, operation, path) {
  const ofEntity = token.hasEntity ? rulesOfEntity(tenant, tenant.get('person', token.person)) : [];
  const own = token.isTemporary ? PROJECT_ROLES.reader : rulesOf(tenant, token.policies);
  const kept = rulesOf(tenant, token.staysRestricted ? ['no-database'] : []);
  // An orphan has no entity, but can do no more than its creator.
  const creator = token.creator && !token.isTemporary ? tenant.get('token', token.creator) : undefined;
  if (creator && !tokenMay(tenant, creator, operation, path)) return false;
  return allows([...own, ...kept, ...ofEntity], operation, path);
}

/** Whether a new login could do it. @param {Tenant} tenant @param {Person} person */
export function personMay(tenant, person, operation, path) {
  if (person.isDeleted || person.isDisabled) return false;
  return allows([...rulesOf(tenant, person.policies), ...rulesOfEntity(tenant, person)], operation, path);
}
