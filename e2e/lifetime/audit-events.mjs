/**
 * The events that involve the audit logs: their rotation, and the response to a leaked token.
 *
 * @typedef {import('./world.mjs').World} World
 */
import { existsSync, readFileSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { logsOf } from '../harness/own-logs.mjs';
import { eventually } from '../harness/program.mjs';
import { LEAKED, createToken, tokenWorks } from './access.mjs';
import { VALID, WITHDRAWN } from './ledger.mjs';
import { unlockAll } from './tenant-events.mjs';
import { PROBE } from './tenant.mjs';
import { ensure } from './violation.mjs';
import { unlessUnconfirmed } from './work.mjs';

/** As logrotate does it. */
async function rotateLog(node) {
  const folder = logsOf(node);
  const numberOf = (name) => Number(/\d+/.exec(name) ?? 0);
  const names = readdirSync(folder).filter((name) => name.startsWith('audit.log'));
  for (const name of names.sort((one, other) => numberOf(other) - numberOf(one)))
    renameSync(
      join(folder, name),
      join(folder, name.replace(/^audit\.log(\.\d+)?/, `audit.log.${numberOf(name) + 1}`)),
    );
  node.process.signal('SIGHUP');
  await eventually(`${node.id} reopens its audit log`, () => existsSync(join(folder, 'audit.log')));
}

/** @param {World} world @param {string} variant */
export async function logRotation(world, variant) {
  for (const node of world.sites.flatMap((site) => site.nodes)) {
    await rotateLog(node);
    if (variant !== 'gzip') continue;
    // As with `delaycompress`: the node may still be writing to the newest rotated file.
    await rotateLog(node);
    const file = join(logsOf(node), 'audit.log.2');
    writeFileSync(`${file}.gz`, gzipSync(readFileSync(file)));
    rmSync(file);
  }
}

/** A token reads a secret and creates credentials. The response comes any number of events later. @param {import('./tenant.mjs').Tenant} tenant */
export async function leakToken(tenant) {
  const name = tenant.world.newName();
  const leaked = await createToken(tenant, { policies: ['reader', 'creator'] });
  const options = { token: leaked.token };
  ensure(await tokenWorks(tenant, leaked), 'granted access works', 'a new token');
  const handles = {
    'leaked-token': leaked,
    'leaked-child': await createToken(tenant, {}, options),
    'leaked-orphan': await createToken(tenant, { no_parent: true }, options),
  };
  const { data } = await tenant.write('auth/approle/role/shared/secret-id', {}, options);
  handles['leaked-secret-id'] = { ...data, needsLog: true };
  for (const [kind, handle] of Object.entries(handles)) tenant.record({ kind, name, value: VALID, handle });
}

/** Responds from the root namespace, to a token of the locked tenant if there is one. @param {World} world @param {string} namespace */
export async function incidentResponse(world, namespace) {
  const tenant = world.tenants().find(({ isLocked }) => isLocked) ?? world.tenant(namespace);
  const [leaked] = world.ledger.all({ kind: 'leaked-token', namespace: tenant.namespace, value: VALID });
  let report;
  const isAcknowledged = await unlessUnconfirmed(async () => {
    report = (await world.tenant().write('sys/incidents/respond', { token: leaked.handle.token })).data;
  });
  await unlockAll(world);
  const isComplete = report?.complete === true && world.runsSubject(world.primary);
  if (isComplete)
    ensure(
      report.secrets.some(({ path }) => path.endsWith(PROBE)),
      'a complete report omits nothing',
      `${PROBE} is not in ${JSON.stringify(report.secrets)}`,
    );
  for (const entry of world.ledger.all({ name: leaked.name })) {
    const mayBeMissed = entry.handle.needsLog && !isComplete;
    if (mayBeMissed && (await LEAKED[entry.kind].works(tenant, entry.handle))) continue;
    tenant.record({ ...entry, value: WITHDRAWN, isConfirmed: isAcknowledged && tenant.confirms });
  }
  await leakToken(tenant);
}
