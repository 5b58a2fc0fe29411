/**
 * The project `shop`: its members, and on-call access to its protected environment.
 *
 * @import {Person} from '../model/people.mjs'
 * @import {Tenant} from '../tenant.mjs'
 */
import { REJECTED, describeResponse, isSuccess } from '../client.mjs';
import { ENDED, VALID } from '../ledger.mjs';
import { PROJECT_ROLES, USERS, personOf, rolesOf, tokenMay } from '../model/people.mjs';
import { probePerson } from '../model/probes.mjs';
import { endLeases, endTokens, recordToken } from '../model/tokens.mjs';
import { ensure } from '../violation.mjs';
import { isLogin, obtainAll, onPerson, tokenOf } from './logins.mjs';
import { WHICH, pick } from './tokens.mjs';

const ROLES = Object.keys(PROJECT_ROLES);
const ON_CALL_SECONDS = 3600;
const SETTINGS =
  '-environments=dev,prod -on-call=prod=1h -credentials=dev=database/creds/shop-dev -credentials=prod=database/creds/shop-prod';

/** The header with which the CLI and the web UI ask for an approval. */
export const ASKING = { 'X-Coffer-Approval': 'request', 'X-Coffer-Reason': 'INC-42' };

const flagsOf = (role) => (role === 'reader' ? '-role=reader -env=prod' : `-role=${role}`);

/** @param {Tenant} tenant @param {Person} person @param {string} role */
function recordMember(tenant, person, role) {
  tenant.record('member', `${person.name}/${role}`, { status: VALID, person: person.name, role });
}

/** @param {Tenant} tenant @param {Person} person @param {string} role */
async function addMember(tenant, person, role) {
  await tenant.mustCommand(`project add ${flagsOf(role)} shop userpass/${person.name}`);
  recordMember(tenant, person, role);
}

const isUnended = ({ status }) => status !== ENDED;

/** The command has confirmed the end of each lease that lost its right. @param {Tenant} tenant @param {Person} person */
function recordRemoval(tenant, person, role) {
  const members = tenant.all('member', { person: person.name, ...(role !== 'all' && { role }) });
  for (const member of members) tenant.update(member, { status: ENDED });
  // A restore may have ended a token and kept its leases. Of those, the command finds only the project's.
  const temporary = tenant.all('token', { person: person.name, isTemporary: true }).filter(isUnended);
  if (!rolesOf(tenant, person).includes('on-call')) endTokens(tenant, temporary, { isReported: true });
  const hasLostRight = ({ path, token: name }) => {
    const token = tenant.get('token', name);
    return token?.person === person.name && path !== 'database/creds/app' && !tokenMay(tenant, token, 'read', path);
  };
  endLeases(tenant, tenant.all('lease', { status: VALID }).filter(hasLostRight), { isReported: true });
}

/** Gives the roles' groups the ledger's members. That is quicker than a command for each. @param {Tenant} tenant */
async function writeGroups(tenant) {
  for (const role of ROLES) {
    const members = tenant
      .all('member', { role, status: VALID })
      .map(({ person }) => tenant.get('person', person).entity);
    const group = `project.shop.${role === 'reader' ? 'reader.prod' : role}`;
    await tenant.write(`identity/group/name/${group}`, { member_entity_ids: members });
  }
}

/** @param {Tenant} tenant @param {string} user @param {string} accessor */
export async function approve(tenant, user, accessor) {
  const token = await tokenOf(tenant, user, isLogin);
  if (token) await tenant.insist('POST', 'sys/control-group/authorize', { accessor }, { token: token.token });
}

/** @param {Tenant} tenant @param {string} user @param {string} requester the name of a person */
export function isSecondPerson(tenant, user, requester) {
  const person = personOf(tenant, user);
  return person.name !== requester && rolesOf(tenant, person).includes('approver');
}

/** @type {import('./index.mjs').Feature} */
export const projects = {
  name: 'projects',
  covers: [],
  isOptional: true,
  async setUp(tenant) {
    await tenant.mustCommand(`project create ${SETTINGS} shop`);
    const roles = { pat: 'approver', ann: 'developer', bob: 'on-call', cat: 'owner' };
    for (const [user, role] of Object.entries(roles)) recordMember(tenant, personOf(tenant, user), role);
    await writeGroups(tenant);
  },
  actions: {
    'add-member': {
      args: { user: USERS, role: ROLES },
      run: onPerson((tenant, person, { role }) => (person.isDisabled ? false : addMember(tenant, person, role))),
    },
    'remove-member': {
      callsOut: true,
      args: { user: USERS, role: ['all', ...WHICH] },
      run: onPerson(async (tenant, person, { role: which }) => {
        const roles = rolesOf(tenant, person);
        if (roles.length === 0) return false;
        const role = which === 'all' ? 'all' : pick(roles, which);
        await tenant.mustCommand(
          `project remove ${role === 'all' ? '' : `${flagsOf(role)} `}shop userpass/${person.name}`,
        );
        recordRemoval(tenant, person, role);
      }),
    },
    /** The request gets no approval, so the checks must find no new access. */
    'appoint-self': {
      args: { user: USERS, role: ['reader', 'approver', 'on-call'] },
      weight: 3,
      run: onPerson(async (tenant, person, { user, role }) => {
        const token = await tokenOf(tenant, user, isLogin);
        if (!token || rolesOf(tenant, person).includes(role)) return false;
        const { code, output } = await tenant.command(
          `project add ${flagsOf(role)} shop userpass/${person.name}`,
          token.token,
        );
        ensure(code !== 0, 'ended', 'appointment', `${person.name} made themselves ${role}: ${output}`);
        await probePerson(tenant, person.name);
      }),
    },
    'request-access': {
      args: { user: USERS, approver: ['pat', 'self'] },
      weight: 6,
      run: onPerson(async (tenant, person, { user, approver }) => {
        const login = await tokenOf(tenant, user, isLogin);
        if (!login) return false;
        const options = { token: login.token, headers: ASKING };
        const held = await tenant.request('POST', 'auth/token/create/project.shop.prod.on-call', {}, options);
        if (!isSuccess(held)) return REJECTED;
        ensure(held.body.wrap_info, 'ended', 'approval', `${person.name} needed none: ${describeResponse(held)}`);
        const { accessor } = held.body.wrap_info;
        await approve(tenant, approver === 'self' ? user : approver, accessor);
        const response = await tenant.request('POST', 'sys/control-group/run', { accessor }, { token: login.token });
        if (!isSuccess(response)) return REJECTED;
        const isEntitled = approver !== 'self' && rolesOf(tenant, person).includes('on-call');
        ensure(isEntitled, 'ended', 'approval', `${person.name} got access to prod`);
        const links = { person: person.name, parent: login.name, creator: login.name };
        const rights = { isTemporary: true, ttlSecondsMax: ON_CALL_SECONDS };
        await obtainAll(tenant, recordToken(tenant, response.body.auth, { ...links, ...rights }));
      }),
    },
    'end-access': {
      callsOut: true,
      async run(tenant) {
        const token = tenant.all('token', { isTemporary: true, status: VALID }).at(-1);
        if (!token) return false;
        const { code } = await tenant.command(`access end shop ${token.accessor}`);
        if (code !== 0) await tenant.write('auth/token/revoke', { token: token.token });
        endTokens(tenant, [token], { isReported: code === 0 });
        if (code !== 0) return REJECTED;
      },
    },
  },
  kinds: {
    member: {
      check: (tenant, { person }) => probePerson(tenant, person),
      afterRestore: (now, before) => (before?.status === VALID ? now : before),
    },
  },
  repair: writeGroups,
};
