/**
 * The audit log and a webhook. At the end of a run, they are searched for secrets with the server logs, the errors and
 * the exports.
 *
 * @import {World} from '../world/world.mjs'
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { REJECTED, describeResponse, isSuccess } from '../client.mjs';
import { ensure } from '../violation.mjs';
import { startEndpoint } from '../world/endpoint.mjs';

const TAMPERING = ['altered', 'inserted', 'reordered', 'repeated'];

const auditLogOf = (world) => join(world.folder, 'audit.log');

/** @param {World} world @returns {Promise<string>} what restores have left in other systems, as JSON */
export async function leftoversOf({ operator }) {
  const response = await operator.request('GET', 'sys/storage/raft/restore-leftovers?list=true');
  ensure([200, 404].includes(response.status), 'available', 'leftovers', describeResponse(response));
  return JSON.stringify(response.body);
}

/** @param {World} world */
function searchOutputs(world) {
  const logs = world.sites.map(({ name, cluster }) => ({ source: `a log of ${name}`, text: cluster.logs(Infinity) }));
  const audit = { source: 'the audit log', text: readFileSync(auditLogOf(world), 'latin1') };
  const hasEvents = world.outputs.some(({ source }) => source === 'an event');
  ensure(hasEvents, 'available', 'events', 'the webhook has received none');
  const anySecret = new RegExp([...world.secrets].map(RegExp.escape).join('|'));
  for (const { source, text = '' } of [...world.outputs, ...logs, audit]) {
    const found = anySecret.exec(text);
    const context = found && text.slice(Math.max(0, found.index - 200), found.index + 100);
    ensure(!found, 'secret', source.split(' ').slice(0, 3).join(' '), `${source} has ${found?.[0]}: ${context}`);
  }
}

/** Kills and restores may leave gaps in the audit log, but nothing changes a line. @param {World} world */
async function verifyAuditLog(world) {
  let result = {};
  do {
    // A cursor ends with its last response, and with its active node.
    const response = await world.operator.attempt('POST', 'sys/internal/audit/verify', { cursor: result.cursor });
    if (!isSuccess(response)) return REJECTED;
    result = response.body.data;
  } while (result.cursor);
  ensure(result.entries > 0 || !world.isUndisturbed, 'available', 'audit-log', 'no entry was verified');
  const alarms = result.problems.filter(({ type }) => TAMPERING.includes(type));
  ensure(alarms.length === 0, 'verdict', 'audit-log', `nobody has changed it: ${JSON.stringify(alarms)}`);
}

/** @type {import('./index.mjs').Feature} */
export const outputs = {
  name: 'outputs',
  covers: ['audit', 'audit/file', 'events'],
  async setUpCluster(world) {
    await world.operator.once('POST', 'sys/audit/file', { type: 'file', options: { file_path: auditLogOf(world) } });
    const receive = async (event) => ({
      count: world.outputs.push({ source: 'an event', text: JSON.stringify(event) }),
    });
    const { url } = world.own(await startEndpoint(receive));
    const webhook = { url, event_types: '*', namespaces: '*' };
    await world.operator.write('sys/events/config', { allowed_internal_addresses: '127.0.0.1' });
    await world.operator.write('sys/events/webhooks/all', webhook);
  },
  actions: {
    'verify-audit-log': { weight: 0.5, run: ({ world }) => verifyAuditLog(world) },
  },
  async finish({ world }) {
    searchOutputs(world);
  },
};
