/** Changes of a protected secret, each of which waits for a second person. */
import { REJECTED, describeResponse, isSuccess, outcomeOf } from '../client.mjs';
import { expiryIn } from '../model/expiry.mjs';
import { USERS } from '../model/people.mjs';
import { ensure } from '../violation.mjs';
import { writeNewValue } from './kv.mjs';
import { isLogin, tokenOf } from './logins.mjs';
import { ASKING, approve, isSecondPerson } from './projects.mjs';

export const SECRET = 'shop/prod/db';

/** @param {import('../tenant.mjs').Tenant} tenant @param {string} user @param {object} data */
export async function requestChange(tenant, user, data) {
  const token = await tokenOf(tenant, user, isLogin);
  if (!token) return false;
  const response = await tenant.request(
    'POST',
    `secret/data/${SECRET}`,
    { data },
    { token: token.token, headers: ASKING },
  );
  if (!isSuccess(response)) return REJECTED;
  const held = response.body.wrap_info;
  ensure(held, 'ended', 'approval', `${token.person} changed prod alone: ${describeResponse(response)}`);
  const change = { accessor: held.accessor, data, token: token.name, person: token.person, isPending: true };
  tenant.record('change', tenant.world.newName('change'), { ...change, expiry: expiryIn(tenant.world, held.ttl) });
}

const newestChange = (tenant) => tenant.all('change', { isPending: true }).at(-1);

/** @type {import('./index.mjs').Feature} */
export const approvals = {
  name: 'approvals',
  covers: ['controlGroups'],
  isOptional: true,
  needs: ['projects'],
  setUp: (tenant) => writeNewValue(tenant, SECRET),
  actions: {
    'request-change': {
      args: { user: USERS },
      weight: 3,
      run: (tenant, { user }) => requestChange(tenant, user, { password: tenant.world.newSecret() }),
    },
    'approve-change': {
      args: { user: ['pat', ...USERS] },
      weight: 4,
      async run(tenant, { user }) {
        const change = newestChange(tenant);
        if (!change) return false;
        await approve(tenant, user, change.accessor);
        if (isSecondPerson(tenant, user, change.person)) tenant.update(change, { mayBeApproved: true });
      },
    },
    'collect-change': {
      weight: 3,
      async run(tenant) {
        const change = newestChange(tenant);
        if (!change) return false;
        const { token } = tenant.get('token', change.token);
        const response = await tenant.request(
          'POST',
          'sys/control-group/run',
          { accessor: change.accessor },
          { token },
        );
        ensure(
          change.mayBeApproved || !isSuccess(response),
          'ended',
          'approval',
          `${change.person} changed prod alone`,
        );
        const secret = tenant.get('secret', SECRET);
        if (!change.mayBeApproved) {
          tenant.update(secret, {});
          return REJECTED;
        }
        tenant.update(change, { isPending: false });
        if (isSuccess(response)) tenant.update(secret, { versions: [change.data] });
        else if (response.isRepeated) tenant.update(secret, { versions: [...secret.versions, change.data] });
        return outcomeOf(response);
      },
    },
  },
  kinds: { change: {} },
};
