import { permits } from '@coffer/core-authorizer';
import type { SyncedCopy } from '@coffer/feature-sync';
import { mapInSlices } from '@coffer/kernel';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';
import type { Client } from './client.ts';
import { Escalations } from './escalations.ts';
import { delegated } from './inventory.ts';
import type { Inventory } from './inventory.ts';
import { searchReads, withLastReads } from './last-reads.ts';
import { narrowerTargets } from './narrower-targets.ts';
import { PolicyFilter } from './policy-filter.ts';
import type { ReportBuilder } from './report-builder.ts';
import { addEscalations, addRows } from './review-client.ts';
import type { WhoReport } from './review-schema.ts';
import { askedTargets } from './review-scope.ts';
import { secretName } from './targets.ts';
import type { Target } from './targets.ts';

async function copiesOf(report: ReportBuilder, { namespace, path }: Target): Promise<readonly SyncedCopy[]> {
  const mount = report.deps.router.mount(namespace, path);
  const name = mount?.type.syncSource && secretName(mount, path);
  const copies = mount && name ? await report.deps.sync().copiesOf(mount, name) : [];
  if (copies.length > 0) report.unknown.add('The external stores decide who can read the synced copies.');
  // External names can contain the keys of the secret.
  const mayRead = permits(report.caller, { namespace, path, operation: 'read' });
  return copies
    .filter(({ destination }) => report.shows(namespace, `sys/sync/destinations/${destination}/associations`))
    .map((copy) => (mayRead ? copy : { ...copy, external_names: [] }));
}

/** Pairs an agent with an entity only if both its ceiling and the entity's policies matter. */
async function* clientsOf({ clients, delegations }: Inventory, filter: PolicyFilter): AsyncIterable<Client> {
  yield* clients;
  const relevant = async (all: readonly Client[]): Promise<readonly Client[]> => {
    const found = await mapInSlices(all, (client) => filter.of(client));
    return all.filter((_, at) => found[at]?.mayMatch === true || found[at]?.mayEscalate);
  };
  for (const { agents, subjects } of delegations.values()) {
    const people = await relevant(subjects);
    for (const agent of await relevant(agents))
      for (const subject of people) if (subject.entityId !== agent.entityId) yield delegated(agent, subject);
  }
}

/** The path's namespace and its ancestors, as far as the caller may review them. */
async function homesOf(report: ReportBuilder, target: Target): Promise<readonly NamespaceRef[]> {
  const { namespaces, barrier, mounts } = report.deps;
  const lineage = [ROOT_NAMESPACE, ...(await namespaces.lineage(barrier, target.namespace.id))];
  const homes = lineage.filter((namespace) => report.mayReview(namespace));
  if (homes.length < lineage.length)
    report.unknown.add('Clients of ancestor namespaces can have access too, and are not shown. Ask their operators.');
  for (const home of homes) await mounts().awaken(home);
  return homes;
}

/** Finds the clients of these namespaces that can use the paths. */
async function addClients(
  report: ReportBuilder,
  homes: readonly NamespaceRef[],
  targets: readonly Target[],
): Promise<void> {
  const escalations = new Escalations(report.deps.router, homes, report.unknown);
  const filter = new PolicyFilter(report, escalations, targets);
  const writers = new Set<Client>();
  for (const home of homes)
    for await (const client of clientsOf(await report.inventory(home), filter)) {
      const { mayMatch, mayEscalate, targets: matched } = await filter.of(client);
      if (
        mayMatch &&
        (await addRows(report, filter.narrowed(client), () => matched, false)) &&
        report.showsClient(client)
      )
        escalations.add(client);
      if (mayEscalate) writers.add(client);
    }
  // Taking over a client that is on this list is a way in, too.
  for (let before = Infinity; writers.size < before;) {
    before = writers.size;
    for (const client of writers) {
      if (!(await addEscalations(report, escalations, await report.accessOf(client)))) continue;
      writers.delete(client);
      if (report.showsClient(client)) escalations.add(client);
    }
  }
}

export async function who(report: ReportBuilder, path: string): Promise<WhoReport> {
  const asked = await askedTargets(report, path);
  const homes = await homesOf(report, asked[0]);
  const targets = [...asked, ...(await narrowerTargets(report, homes, asked))] as const;
  const [reads] = await Promise.all([searchReads(report, targets[0]), addClients(report, homes, targets)]);
  const copies = await copiesOf(report, targets[0]);
  const paths = targets.map((target) => report.relative(target));
  const below = asked.find(({ isFolderOfSecret }) => isFolderOfSecret);
  const folder = below && { folder: report.relative(below).replace(/\*$/, '') };
  const data = { path: report.relative(targets[0]), ...folder, paths, ...report.finish(), synced_copies: copies };
  const whole = { ...data, rows_omitted: report.mayLackRows };
  return reads ? withLastReads(whole, reads) : whole;
}
