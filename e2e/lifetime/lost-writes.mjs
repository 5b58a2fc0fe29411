/**
 * After a failback: compares the report of lost writes with the ledger, and repeats the lost withdrawals.
 *
 * @typedef {import('./world.mjs').World} World
 */
import { DR, caughtUp } from '../harness/sites.mjs';
import { eventually } from '../harness/program.mjs';
import { ACCESS, LEAKED } from './access.mjs';
import { Client, describeResponse } from './client.mjs';
import { VALID, WITHDRAWN, idOf } from './ledger.mjs';
import { unlockAll } from './tenant-events.mjs';
import { ensure } from './violation.mjs';

const REPORT = `${DR}/secondary/lost-writes`;

/** The type and the name of the object in the report, for entries other than access. */
const OBJECTS = {
  secret: ({ name }) => ['secret', name],
  ciphertext: () => ['key', 'orders'],
  'root-password': () => ['connection', 'pg'],
  'static-password': () => ['static-role', 'billing'],
};

/** Repeating these could grant access or destroy data, so the report only names them. */
const MANUAL = [
  'narrow-policy',
  'require-mfa',
  'roll-back-policy',
  'delete-entity',
  'leave-group',
  'leave-child-group',
  'delete-group',
  'delete-namespace',
  'change-password',
  'restrict-managed-key',
];

function names(object, entry) {
  const { kind, namespace, name, handle } = entry;
  const isInNamespace = object.namespace === (namespace && `${namespace}/`);
  if (kind in OBJECTS) return isInNamespace && [object.type, object.name].join() === OBJECTS[kind](entry).join();
  if (kind === 'lock') return object.change === 'locked' && object.name.startsWith(namespace);
  if (kind === 'revoke-batch-token') return isInNamespace && object.type.startsWith('batch-token');
  const ids = [
    name,
    handle.accessor,
    handle.parent?.accessor,
    handle.secret_id_accessor,
    handle.serial_number,
    handle.username,
  ];
  return ids.some((id) => id && JSON.stringify([object.name, object.details]).includes(id));
}

/** The operator has dealt with the report, which would otherwise carry over into the next one. */
export async function discardLostWrites(site) {
  const response = await new Client(site).request('DELETE', `${REPORT}/all`);
  ensure(
    response.status < 300 || response.status === 404,
    'valid requests succeed',
    `${REPORT}: ${describeResponse(response)}`,
  );
}

/** The command exits with 2 while the report has anything left for the operator. */
function repeatRevocations({ primary, other }) {
  return eventually('the lost revocations are repeated', async () => {
    await caughtUp(primary, other);
    const args = ['operator', 'replication', 'repeat-revocations', '-yes', '-format=json', primary.nodes[0].url];
    const { stdout, stderr } = await other.cluster.cli(other.nodes[0], args);
    if (!stdout) throw new Error(stderr);
    const { failed } = JSON.parse(stdout);
    if (failed.length > 0) throw new Error(JSON.stringify(failed));
    return true;
  });
}

/** @param {World} world */
export async function settleLostWrites(world) {
  const { lost, replica, wasRestored } = world.loss;
  await unlockAll(world);
  // A batch token is valid even on a site that never saw it issued.
  const valueNow = (entry) => world.ledger.get(entry)?.value ?? (entry.kind === 'revoke-batch-token' && VALID);
  const withdrawals = lost.filter((entry) => entry.value === WITHDRAWN && valueNow(entry) === VALID);
  let isComplete = false;
  if (lost.length > 0) {
    const report = await new Client(world.other).read(REPORT);
    isComplete = report.complete;
    ensure(
      isComplete || wasRestored,
      'lost writes are reported',
      `the report is incomplete: ${report.incomplete_reasons}`,
    );
    const locks = lost.filter(({ kind, value }) => kind === 'lock' && value);
    const users = lost.filter((entry) => entry.isExternal && entry.value === VALID && !replica.get(entry));
    const expected = [...withdrawals, ...locks, ...users, ...lost.filter(({ kind }) => kind in OBJECTS)];
    const omitted = expected.filter((entry) => !report.objects.some((object) => names(object, entry)));
    const listed = report.objects.map(({ type, namespace, name }) => `${type} ${namespace}${name}`);
    ensure(
      !isComplete || omitted.length === 0,
      'a complete report omits nothing',
      `${omitted.map(idOf).join(', ')} is not among ${listed.join(', ')}`,
    );
    await repeatRevocations(world);
    for (const lock of locks)
      if (report.objects.some((object) => names(object, lock) && object.status === 'open')) world.ledger.record(lock);
    await unlockAll(world);
  }
  for (const entry of withdrawals) {
    const { withdraw } = ACCESS[entry.kind] ?? LEAKED[entry.kind];
    if (!isComplete || MANUAL.includes(entry.kind))
      await withdraw(world.tenant(entry.namespace), entry.handle, entry.name);
    world.ledger.record(entry);
  }
  await discardLostWrites(world.other);
}
