/**
 * The rotation of a vendor's API key in a KV secret, and copies of that key.
 *
 * @import {Tenant} from '../tenant.mjs'
 */
import { REJECTED, describeResponse, isSuccess, outcomeOf } from '../client.mjs';
import { ENDED, UNKNOWN } from '../ledger.mjs';
import { USERS, tokenMay } from '../model/people.mjs';
import { requestAs } from '../model/tokens.mjs';
import { ensure } from '../violation.mjs';
import { inTime } from '../waiting.mjs';
import { MINUTE } from '../world/clock.mjs';
import { Vendor } from '../world/vendor.mjs';
import { SECRETS, moveSecret, writeSecret } from './kv.mjs';
import { leftoversOf } from './outputs.mjs';
import { hasRight, writeAsOwner } from './owners.mjs';

const PATHS = ['app/mail', 'app/smtp'];
const UNDER_WAY_MS = MINUTE;
const NEEDS_VENDOR = { needs: 'vendor' };

const rotationOf = (tenant) => tenant.get('rotation', 'mail');
const routeOf = (tenant, action) => `sys/secrets/${action}/secret/${rotationOf(tenant).secret}`;

/** @param {Tenant} tenant @returns {Promise<{key: string, version: number}>} */
async function servedKey(tenant) {
  const { data, metadata } = await tenant.read(`secret/data/${rotationOf(tenant).secret}`);
  return { key: data.MAIL_KEY, version: metadata.version };
}

/** A rotation and a revocation may fall between the read and its use. @param {Tenant} tenant */
async function checkServed(tenant) {
  const { key } = await servedKey(tenant);
  const works = tenant.vendor.accepts(key) || (await servedKey(tenant)).key !== key;
  ensure(works, 'served', 'api-key', `${rotationOf(tenant).secret} has a revoked key`);
}

/** @param {Tenant} tenant */
function isPaused(tenant) {
  const { owner, secret } = rotationOf(tenant);
  return !hasRight(tenant, owner, [routeOf(tenant, 'rotations'), `secret/data/${secret}`]);
}

/** The administrator takes a paused rotation over. @param {Tenant} tenant */
async function resume(tenant) {
  if (!isPaused(tenant)) return;
  await tenant.write(routeOf(tenant, 'rotations'), { take_over: true });
  tenant.update(rotationOf(tenant), { owner: undefined });
}

/** @param {Tenant} tenant @param {string} name of a secret that gets a copy of the current key of `source` */
async function copyKey(tenant, source, name, spelling) {
  const { key } = await servedKey(source);
  const data = spelling === 'url' ? { SMTP_URL: `smtp://user:${key}@mail.example.com` } : { API_KEY: key };
  return writeSecret(tenant, name, data, { apiKey: key, apiKeyNamespace: source.namespace });
}

/** @type {import('./index.mjs').Feature} */
export const rotations = {
  name: 'rotations',
  covers: ['secretRotations', 'owners'],
  isOptional: true,
  async setUp(tenant) {
    const { world } = tenant;
    tenant.vendor = world.own(await Vendor.start(world));
    const [secret] = PATHS;
    await tenant.write(`secret/data/${secret}`, { data: { HOST: 'mail.example.com' } });
    const settings = { keys: 'MAIL_KEY', period: '36h', overlap: '10m', allowed_internal_addresses: '127.0.0.1' };
    const path = `sys/secrets/rotations/secret/${secret}`;
    const owner = await writeAsOwner(tenant, 'ann', path, { ...settings, url: tenant.vendor.url });
    ensure(owner, 'available', 'rotation', 'ann cannot set it');
    tenant.record('rotation', 'mail', { secret, owner });
    await tenant.write(routeOf(tenant, 'rotate'));
  },
  async obtain(tenant, token) {
    const path = `secret/data/${rotationOf(tenant).secret}`;
    const response = tokenMay(tenant, token, 'read', path) && (await requestAs(tenant, token, { path }));
    if (!response || !isSuccess(response)) return;
    const copy = { status: UNKNOWN, key: response.body.data.data.MAIL_KEY, token: token.name };
    tenant.record('api-key', tenant.world.newName('key'), copy);
  },
  actions: {
    'rotate-api-key': {
      callsOut: true,
      weight: 4,
      async run(tenant) {
        await resume(tenant);
        const response = await tenant.request('POST', routeOf(tenant, 'rotate'), {}, NEEDS_VENDOR);
        tenant.update(rotationOf(tenant), {});
        return outcomeOf(response);
      },
    },
    'revoke-former-api-keys': {
      callsOut: true,
      async run(tenant) {
        const { key: current } = await servedKey(tenant);
        const former = tenant.all('api-key').filter(({ key }) => key !== current);
        const response = await tenant.request('POST', routeOf(tenant, 'revoke-former'), {}, NEEDS_VENDOR);
        if (!isSuccess(response)) return REJECTED;
        for (const copy of former.filter(({ lostTo }) => !lostTo)) tenant.update(copy, { status: ENDED });
        for (const entry of tenant.world.ledger.all({ kind: 'secret' })) tenant.update(entry, {});
      },
    },
    'copy-api-key': {
      args: { secret: SECRETS, as: ['url', 'value'], from: ['own', 'other'] },
      weight: 3,
      run(tenant, { secret, as, from }) {
        const other = [...tenant.world.tenants.values()].find(
          (each) => each !== tenant && !each.get('lock', 'api').isLocked,
        );
        return copyKey(tenant, (from === 'other' && other) || tenant, secret, as);
      },
    },
    /** It is rejected if that key is revoked. */
    'roll-back-api-key': {
      weight: 1,
      async run(tenant) {
        const path = `secret/data/${rotationOf(tenant).secret}`;
        const { version } = await servedKey(tenant);
        const data = (await tenant.request('GET', `${path}?version=${version - 1}`)).body.data?.data;
        if (!data?.MAIL_KEY || tenant.vendor.sacrificed.has(data.MAIL_KEY)) return false;
        const response = await tenant.request('POST', path, { data });
        tenant.update(rotationOf(tenant), {});
        return outcomeOf(response);
      },
    },
    'move-rotated-secret': {
      weight: 1,
      async run(tenant) {
        const from = rotationOf(tenant).secret;
        const to = PATHS.find((path) => path !== from);
        if (!(await moveSecret(tenant, from, to))) return REJECTED;
        tenant.update(rotationOf(tenant), { secret: to });
      },
    },
    'take-over-rotation': {
      args: { user: USERS },
      async run(tenant, { user }) {
        const owner = await writeAsOwner(tenant, user, routeOf(tenant, 'rotations'), { take_over: true });
        if (!owner) return false;
        tenant.update(rotationOf(tenant), { owner });
      },
    },
  },
  kinds: {
    rotation: { check: checkServed },
    'api-key': {
      async check(tenant, { key, status }) {
        ensure(
          status !== ENDED || !tenant.vendor.accepts(key),
          'verdict',
          'api-key',
          'a key that was read still works',
        );
      },
      afterRestore: (now, _, isComplete) => (isComplete ? now : { ...now, lostTo: 'restore' }),
    },
  },
  /** An endpoint whose owner has no right supplies no key, apart from one that was under way. */
  afterStep(tenant) {
    const { world, vendor } = tenant;
    const pause = tenant.rotationPause;
    const hasLasted = isPaused(tenant) && pause?.rollbacks === world.rollbacks;
    if (!hasLasted) {
      const sinceMs = world.clock.monotonicMs();
      tenant.rotationPause = isPaused(tenant) ? { sinceMs, rollbacks: world.rollbacks } : undefined;
      return;
    }
    const detail = `${rotationOf(tenant).owner} has no right, and supplied a key`;
    ensure(vendor.lastCreatedMs < pause.sinceMs + UNDER_WAY_MS, 'ended', 'owner', detail);
  },
  async repair(tenant) {
    const { vendor } = tenant;
    vendor.sacrificeAll();
    if (vendor.accepts((await servedKey(tenant)).key)) return;
    await resume(tenant);
    await tenant.write(routeOf(tenant, 'rotate'));
  },
  async finish(tenant) {
    const leftovers = await leftoversOf(tenant.world);
    await inTime(tenant.world, async () => {
      const response = await tenant.request('GET', routeOf(tenant, 'rotations'));
      const known = JSON.stringify(response.body) + leftovers;
      const unlisted = [...tenant.vendor.keys.keys()].filter(
        (id) => !known.includes(id) && !tenant.world.lostNames.has(id),
      );
      ensure(
        unlisted.length === 0,
        'known',
        'api-key',
        `${unlisted.join(', ')} is not in ${describeResponse(response)}`,
      );
    });
  },
};
