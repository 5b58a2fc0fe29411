/**
 * For every auth method and way of withdrawing access, each credential then fails at its consumer, or is listed as
 * inherent in withdrawn-access/ways.mjs. Widening a role, or writing it again unchanged, ends nothing.
 *
 * Each round tries all combinations. Its seed decides their order, namespaces and nodes, and the capitals in names.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { PLUGINS } from '../../apps/server/dist/plugins.js';
import * as scep from '../../libs/testing/dist/certificates/scep-client.js';
import { SeededRandom } from '../../libs/testing/dist/sim/seeded-random.js';
import { isLong } from '../harness/long.mjs';
import { eventually, testSeed } from '../harness/program.mjs';
import { skipWithout } from '../vault/programs.mjs';
import { ENDING_LATER, obtainCredentials, readsSecret } from './withdrawn-access/credentials.mjs';
import { METHODS } from './withdrawn-access/methods.mjs';
import { startSite } from './withdrawn-access/site.mjs';
import { Client, Trial } from './withdrawn-access/trial.mjs';
import { DISABLE_ENTITY, WAYS } from './withdrawn-access/ways.mjs';

const SEEDS = Array.from({ length: isLong ? 10 : 1 }, (_, round) => testSeed(round + 1));

/** The token of a SCEP login never reaches the client, so that method has a test of its own. */
const WITHOUT_TOKENS = ['scep'];

it('has a case for every auth method', () => {
  const registered = PLUGINS.filter(({ kind }) => kind === 'auth').map(({ names }) => names[0]);
  assert.deepEqual([...Object.keys(METHODS), ...WITHOUT_TOKENS].sort(), [...registered, 'token'].sort());
});

/** Returns the names of the credentials that work, or of those that do not. */
async function namesWhere(isWorking, credentials) {
  const names = [];
  for (const { name, works } of credentials) if ((await works()) === isWorking) names.push(name);
  return names;
}

/** Sets up a trial, and divides its credentials by what the way must do to them. */
async function prepare(trial, way, opened) {
  await trial.enable();
  await trial.createGrant();
  const { entityId, credentials } = await obtainCredentials(trial, opened);
  const reusable = credentials.filter(({ isSingleUse }) => !isSingleUse);
  assert.deepEqual(await namesWhere(false, reusable), [], `${trial}: these fail from the start`);
  const survivors = way.survivors(trial.method);
  const { ending = [], surviving = [] } = Object.groupBy(credentials, ({ kind }) =>
    survivors.includes(kind) ? 'surviving' : 'ending',
  );
  return { trial, way, entityId, ending, surviving };
}

async function withdraw({ trial, way, entityId, ending, surviving }) {
  trial.drawNode();
  await way.apply(trial, entityId);
  trial.drawNode();
  const endingAtOnce = ending.filter(({ kind }) => !ENDING_LATER.includes(kind));
  assert.deepEqual(await namesWhere(true, endingAtOnce), [], `${trial}: these work just after ${way.name}`);
  if (!way.restore) return;
  await way.restore(trial);
  for (const type of ['service', 'batch']) {
    const { client_token: token } = await trial.logIn(type);
    surviving.push({ name: `${type} token of a later login`, works: () => readsSecret(trial, token) });
  }
}

const untilEnded = ({ trial, way, ending }) =>
  eventually(`${trial}: all ends after ${way.name}`, async () => {
    const working = await namesWhere(true, ending);
    assert.equal(working.length, 0, `these work: ${working.join(', ')}`);
    return true;
  });

/** Like `Promise.all`, but it leaves nothing running after a failure. */
async function allFinished(promises) {
  await Promise.allSettled(promises);
  return Promise.all(promises);
}

async function checkMethod(site, type, seed) {
  await using opened = new AsyncDisposableStack();
  const method = METHODS[type];
  const random = new SeededRandom(seed * 100 + Object.keys(METHODS).indexOf(type));
  const others = WAYS.filter((way) => way !== DISABLE_ENTITY && (way.isPossible?.(method) ?? true));
  // Cleanups run in order. Once the last way has ended its credentials, no earlier one can still end a survivor.
  const ways = [...random.sample(others, others.length), DISABLE_ENTITY];
  const cases = await allFinished(
    ways.map((way, index) => {
      const trial = new Trial(site, random.fork(), { id: `${type}-${seed}-${index}`, type, method });
      return prepare(trial, way, opened);
    }),
  );
  for (const each of cases) await withdraw(each);
  for (const each of cases) await untilEnded(each);
  for (const { trial, way, surviving } of cases)
    assert.deepEqual(await namesWhere(false, surviving), [], `${trial}: these fail after ${way.name}`);
}

/** @returns {Promise<() => Promise<boolean>>} whether a device gets a certificate with this challenge */
async function scepEnrollment(client, challenge) {
  await client.write('sys/auth/scep', { type: 'scep' });
  const { accessor } = (await client.must('GET', 'sys/auth/scep')).data;
  await client.write('sys/mounts/pki', { type: 'pki', config: { delegated_auth_accessors: [accessor] } });
  await client.write('pki/root/generate/internal', { common_name: 'CA', key_type: 'ec' });
  await client.write('sys/policies/acl/scep', { policy: 'path "pki/scep" { capabilities = ["read", "update"] }' });
  await client.write('pki/roles/device', { allow_any_name: true, ttl: '1h' });
  const authenticators = { scep: { accessor } };
  await client.write('pki/config/scep', { enabled: true, default_path_policy: 'role:device', authenticators });
  const send = async (operation, options) => {
    const response = await fetch(`${client.node.url}/v1/pki/scep?operation=${operation}`, options);
    assert.equal(response.status, 200);
    return Buffer.from(await response.arrayBuffer());
  };
  const authority = scep.scepLeaf(await send('GetCACert'));
  const device = scep.scepSigner();
  return async () => {
    const envelope = scep.scepEnvelope(authority, scep.scepCsr(device, 'device.example.com', challenge));
    const response = await send('PKIOperation', { method: 'POST', body: scep.scepMessage(device, envelope) });
    return scep.scepIssued(device, response) !== undefined;
  };
}

describe('withdrawn access', { skip: skipWithout() }, () => {
  const started = new AsyncDisposableStack();
  let site;

  before(async () => {
    const folder = mkdtempSync(join(tmpdir(), 'coffer-withdrawn-'));
    started.defer(() => rmSync(folder, { recursive: true }));
    site = await startSite(folder, started);
  });
  after(() => started.disposeAsync());

  for (const seed of SEEDS)
    for (const type of Object.keys(METHODS)) it(`ends with ${type}, seed ${seed}`, () => checkMethod(site, type, seed));

  it('ends with scep, which gives its clients no token', async () => {
    const client = new Client(site.nodes[1], site.token, '');
    const challenge = 'challenge-7f3a';
    const enrolls = await scepEnrollment(client, challenge);
    await client.write('auth/scep/role/devices', { auth_type: 'static-challenge', challenge, token_policies: 'scep' });
    assert.equal((await client.ask('POST', 'auth/scep/login', { body: { challenge }, token: '' })).status, 400);
    assert.equal(await enrolls(), true);
    await client.must('DELETE', 'auth/scep/role/devices');
    assert.equal(await enrolls(), false);
  });
});
