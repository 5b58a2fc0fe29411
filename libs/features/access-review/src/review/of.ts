import { ANY_TEXT } from '@coffer/core-policies/analysis';
import { loopShare, shortList } from '@coffer/kernel';
import type { NamespaceRef } from '@coffer/sdk';
import { ROLE_ID } from '../trial/policy-edit.ts';
import type { ClientAccess } from './client-access.ts';
import type { Client } from './client.ts';
import { Escalations } from './escalations.ts';
import { findNamed } from './named-clients.ts';
import { PolicyFilter } from './policy-filter.ts';
import type { ReportBuilder } from './report-builder.ts';
import { addEscalations, addRows } from './review-client.ts';
import type { OfReport } from './review-schema.ts';
import { askedTargets } from './review-scope.ts';
import { targetAt } from './targets.ts';
import type { Target } from './targets.ts';
import { secondTargets } from './second-paths.ts';

const NAMES_MAX = 20;

/** The path of each rule in force. Between two of them, the one with priority applies, as in a policy. */
async function patternsOf(report: ReportBuilder, access: ClientAccess): Promise<readonly Target[]> {
  const { namespaces, mounts, router } = report.deps;
  const patterns = new Set(access.isRoot ? ['*'] : []);
  // The policies of a creator in an ancestor namespace are not this namespace's to see.
  const own = access.policies.filter((one) => one.namespacePath.startsWith(access.client.token.namespace.path));
  for (const { rules, namespacePath } of own.filter((policy) => report.showsPolicy(policy)))
    for (const { path, reach, expiresMs = Infinity } of rules)
      if (expiresMs > report.caller.nowMs) patterns.add(namespacePath + (reach?.replaceAll(ANY_TEXT, '+') ?? path));
  if (access.client.token.limits?.length || access.principal.entity.descendantPolicies.length > 0)
    report.unknown.add('Where patterns of a ceiling or of several namespaces overlap, ask for the exact path.');
  const targets: Target[] = [];
  for (const pattern of [...patterns].sort()) {
    await loopShare();
    if (pattern.includes(ROLE_ID))
      report.unknown.add(`${ROLE_ID} stands for a role ID, which other rules can name too.`);
    const located = await namespaces.resolve('', pattern);
    await mounts().awaken(located.namespace);
    targets.push(targetAt(router, located));
  }
  return [...targets, ...(await secondTargets(report, access, targets))];
}

function noteSharedLogins(report: ReportBuilder, { name, login, sharedLogins = [] }: Client): void {
  const others = sharedLogins.filter(({ client }) => client.name !== login && report.showsClient(client));
  const names = shortList(
    others.map(({ client }) => client.name),
    NAMES_MAX,
  );
  if (others.length > 0) report.unknown.add(`${name}: its provider can also give it the access of ${names}.`);
}

/** What a client can reach, by each of its ways to authenticate. */
export async function accessOf(report: ReportBuilder, sent: string, path: string | undefined): Promise<OfReport> {
  const asked = path ? await askedTargets(report, path) : undefined;
  const { name, entityId, inventory, clients, shown } = await findNamed(report, sent);
  const reached = new Map<string, NamespaceRef>([[inventory.namespace.id, inventory.namespace]]);
  const targetsFor = async (access: ClientAccess): Promise<readonly Target[]> => {
    const targets = asked ?? (await patternsOf(report, access));
    for (const { namespace } of targets) reached.set(namespace.id, namespace);
    return targets;
  };
  for (const client of shown) await addRows(report, client, targetsFor, true);
  const homes = [...reached.values()].filter((namespace) => report.mayReview(namespace));
  const escalations = new Escalations(report.deps.router, homes, report.unknown);
  const own = new Set(clients);
  for (const other of inventory.clients) {
    await loopShare();
    if (!own.has(other) && report.showsClient(other)) escalations.add(other);
  }
  const filter = new PolicyFilter(report, escalations, asked);
  const logins: OfReport['logins'][number][] = [];
  for (const client of shown) {
    const access = await report.accessOf(client);
    noteSharedLogins(report, client);
    logins.push({ ...(await report.fieldsOf(client)), identity_policies: access.principal.entity.policies });
    if ((await filter.of(client)).mayEscalate) await addEscalations(report, escalations, access);
  }
  for (const id of await report.deps.identity.duplicateIds(entityId))
    report.unknown.add(`Another spelling of the address logs in as the entity ${id}: review that too, and merge them.`);
  const disabled = entityId !== '' && (await report.deps.identity.isBarred(entityId));
  return { name, entity_id: entityId, disabled, logins, ...report.finish() };
}
