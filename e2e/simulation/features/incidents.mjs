/**
 * Responses to a leaked token or value. What a report calls contained must be so.
 *
 * @import {Tenant} from '../tenant.mjs'
 */
import { ENDED, UNKNOWN, VALID } from '../ledger.mjs';
import { hasExpired } from '../model/expiry.mjs';
import { USERS } from '../model/people.mjs';
import { descendantsOf, endTokens, isAlive } from '../model/tokens.mjs';
import { ensure } from '../violation.mjs';
import { SECRET as PROTECTED_SECRET, requestChange } from './approvals.mjs';
import { SECRETS, dataOf, writeNewValue, writeSecret } from './kv.mjs';
import { CREATION } from './leases.mjs';
import { endPasswords, expectReplacement } from './static-roles.mjs';
import { WHICH, heldToken, pick } from './tokens.mjs';

/** Each pastes a value into an object, and records it as a holder. */
const PASTES = {
  secret: (tenant, value) => writeSecret(tenant, 'app/b', { DATABASE_URL: `postgres://shop:${value}@db.example.com` }),
  change: (tenant, value) => requestChange(tenant, 'ann', { password: value }),
  async role(tenant, value) {
    const statements = `${CREATION}; ALTER ROLE "{{name}}" SET app.api_key = '${value}'`;
    await tenant.write('database/roles/pasted', { db_name: 'main', creation_statements: statements });
    tenant.record('holder', 'database/roles/pasted', { value });
  },
  async metadata(tenant, value) {
    await tenant.write('identity/entity/name/pasted', { metadata: { db_password_prod: value } });
    tenant.record('holder', 'identity/entity/name/pasted', { value });
  },
};

/** @param {Tenant} tenant @returns {string[]} the ends of the paths at which Coffer would still serve the value */
function holdersOf(tenant, value) {
  const isIn = (data) => JSON.stringify(data ?? {}).includes(value);
  const isPending = ({ expiry, token }) =>
    hasExpired(tenant.world, expiry) === false && isAlive(tenant, tenant.get('token', token));
  const secrets = tenant.all('secret').filter(({ name }) => isIn(dataOf(tenant, name)));
  const changes = tenant.all('change', { isPending: true }).filter((change) => isIn(change.data) && isPending(change));
  const names = [...secrets, ...tenant.all('holder', { value })].map(({ name }) => name);
  return changes.length > 0 ? [...names, PROTECTED_SECRET] : names;
}

/** One holder keeps a report from being contained, and would hide that it misses another. @param {Tenant} tenant */
function checkHolders(tenant, value, { contained, complete, copies }) {
  const holders = holdersOf(tenant, value);
  ensure(!contained || holders.length === 0, 'verdict', 'value', `it is contained, and still in ${holders.join(', ')}`);
  if (!complete && !tenant.world.isUndisturbed) return;
  const paths = copies.map(({ path }) => path);
  const missed = holders.filter((holder) => !paths.some((path) => path.endsWith(holder)));
  ensure(missed.length === 0, 'verdict', 'value', `${missed.join(', ')} is not among its copies ${paths.join(', ')}`);
}

/**
 * A response replaces both passwords of a static role that has leaked, and revokes leaked API keys that have copies.
 *
 * @param {Tenant} tenant
 * @param {object} subject
 * @param {string[]} kinds of credential that may have leaked
 */
async function respond(tenant, subject, kinds) {
  const affected = [...tenant.world.tenants.values()].filter((each) => each === tenant || tenant.namespace === '');
  if (kinds.includes('static-password')) for (const each of affected) expectReplacement(each);
  const { data } = await tenant.write('sys/incidents/respond', subject);
  if (kinds.includes('api-key')) for (const each of affected) each.vendor?.sacrificeAll();
  return data;
}

/** @param {Tenant} tenant @param {import('../model/tokens.mjs').Token} leaked */
async function respondToToken(tenant, leaked) {
  const report = await respond(tenant, { token: leaked.token }, ['static-password', 'api-key']);
  const tokens = descendantsOf(tenant, leaked, 'creator');
  const obtained = (kind) => tokens.flatMap(({ name }) => tenant.all(kind, { token: name }));
  // Only the audit log shows an orphan's batch tokens, and what a token has obtained without a lease.
  const isCertain =
    report.contained || !report.tokens.some(({ status }) => status !== 'revoked' && status !== 'inactive');
  if (isCertain)
    endTokens(
      tenant,
      tokens.filter(({ status }) => report.contained || status === VALID),
      { isReported: report.contained },
    );
  else
    for (const entry of [...tokens, ...obtained('lease')])
      if (entry.status === VALID) tenant.update(entry, { status: UNKNOWN });
  const certificates = obtained('certificate').filter(({ status }) => status === VALID);
  if (!report.contained) {
    for (const certificate of certificates) tenant.update(certificate, { status: UNKNOWN });
    return;
  }
  endPasswords(tenant, obtained('static-password'), { endsSessions: true });
  for (const entry of [...certificates, ...obtained('api-key')])
    tenant.update(entry, { status: ENDED, isReported: true });
}

/** For each kind of entry: which are worth a response, the value that leaks, and what the report then vouches for. */
const LEAKS = {
  value: {
    matters: (tenant, { value }) => holdersOf(tenant, value).length > 0,
    valueOf: ({ value }) => value,
    end: () => undefined,
  },
  lease: {
    matters: (_tenant, { status }) => status !== ENDED,
    valueOf: ({ credentials }) => credentials.password,
    end: (tenant, lease) => tenant.update(lease, { status: ENDED, isReported: true }),
  },
  'static-password': {
    valueOf: ({ credentials }) => credentials.password,
    end: (tenant, copy) => endPasswords(tenant, [copy], { endsSessions: true }),
  },
  'api-key': { valueOf: ({ key }) => key, end: (tenant, copy) => tenant.update(copy, { status: ENDED }) },
};

/** @type {import('./index.mjs').Feature} */
export const incidents = {
  name: 'incidents',
  covers: ['incidents'],
  // Its pending writes are those of the project.
  needs: ['projects'],
  actions: {
    'paste-value': {
      args: { into: Object.keys(PASTES) },
      weight: 3,
      async run(tenant, { into }) {
        if (!dataOf(tenant, SECRETS[0])?.password) await writeNewValue(tenant, SECRETS[0]);
        const value = dataOf(tenant, SECRETS[0])?.password;
        return value === undefined ? false : PASTES[into](tenant, value);
      },
    },
    'respond-to-token': {
      callsOut: true,
      args: { user: USERS, which: WHICH },
      async run(tenant, args) {
        const leaked = heldToken(tenant, args);
        if (!leaked) return false;
        await respondToToken(tenant, leaked);
      },
    },
    'respond-to-value': {
      callsOut: true,
      args: { of: Object.keys(LEAKS), which: WHICH },
      weight: 6,
      async run(tenant, { of: kind, which }) {
        const { valueOf, matters = () => true } = LEAKS[kind];
        const entry = pick(
          tenant.all(kind).filter((each) => matters(tenant, each)),
          which,
        );
        if (!entry) return false;
        const value = valueOf(entry);
        // The operator has replaced it where they know it to be.
        for (const name of SECRETS) if (dataOf(tenant, name)?.password === value) await writeNewValue(tenant, name);
        const report = await respond(tenant, { value }, [kind]);
        checkHolders(tenant, value, report);
        if (!report.contained) {
          if (kind === 'lease' && entry.status === VALID) tenant.update(entry, { status: UNKNOWN });
          return;
        }
        LEAKS[kind].end(tenant, entry);
      },
    },
  },
  kinds: { holder: {} },
};
