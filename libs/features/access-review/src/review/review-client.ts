/* What both reports ask about each client. */
import { loopShare } from '@coffer/kernel';
import type { ClientAccess, Granted } from './client-access.ts';
import type { Client } from './client.ts';
import type { Escalations } from './escalations.ts';
import type { ReportBuilder } from './report-builder.ts';
import type { Target } from './targets.ts';

/** Whether a second token has a capability that the first lacks, or has it under fewer conditions. */
const adds = (first: readonly Granted[], second: readonly Granted[]): boolean =>
  second.some((b) => !first.some((a) => a.capability === b.capability && a.conditions.length <= b.conditions.length));

/**
 * @param showsDenials whether a path without any capability gets a row
 * @returns whether the client has access
 */
export async function addRows(
  report: ReportBuilder,
  client: Client,
  targetsFor: (access: ClientAccess) => readonly Target[] | Promise<readonly Target[]>,
  showsDenials: boolean,
): Promise<boolean> {
  const access = await report.accessOf(client);
  let hasAccess = false;
  for (const target of await targetsFor(access)) {
    await loopShare();
    const granted = await access.at(target);
    if (granted.length > 0 ? !report.isWanted(granted) : !showsDenials) continue;
    hasAccess ||= granted.length > 0;
    await report.addRow(access, target, granted);
  }
  for (const policies of client.alternatives ?? []) {
    const precondition = `only with other token policies: ${policies.join(', ')}`;
    const other = await report.accessOf({ ...client, token: { ...client.token, policies }, precondition });
    for (const target of await targetsFor(other)) {
      await loopShare();
      const granted = await other.at(target);
      if (granted.length === 0 || !report.isWanted(granted) || !adds(await access.at(target), granted)) continue;
      hasAccess = true;
      await report.addRow(other, target, granted);
    }
  }
  return hasAccess;
}

/** @returns whether the client has a write that widens its access */
export async function addEscalations(
  report: ReportBuilder,
  escalations: Escalations,
  access: ClientAccess,
): Promise<boolean> {
  const { token } = access.client;
  const entity = await report.simulation.identity.entityOf(token, token.namespace);
  const all = await escalations.of(access, entity ? [entity.id, entity.name] : []);
  for (const found of all) await report.addEscalation(access, found);
  return all.length > 0;
}
