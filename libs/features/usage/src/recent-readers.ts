import type { Consequence, Dependent, DependentsSearch, RemovalTarget } from '@coffer/core-api';
import { permits } from '@coffer/core-authorizer';
import type { UsageSelector } from './usage-reports.ts';
import { tokenDigestOf } from './recorder.ts';
import { SEARCH_PATH } from './usage-service.ts';
import type { UsageService } from './usage-service.ts';

const RECENT_DAYS = 30;
const RECENT = { start_time: undefined, end_time: undefined, defaultDays: RECENT_DAYS };
const READERS_PATH = 'sys/internal/audit/secret-readers';
const AFFECTS: Consequence = {
  type: 'reader',
  effect: 'broken',
  text: `takes secrets from clients that read them in the last ${String(RECENT_DAYS)} days`,
};

/** The reads of the secrets that can no longer be read at their paths afterwards. */
function selectorOf({ deps }: UsageService, target: RemovalTarget): UsageSelector | undefined {
  if (target.kind === 'mount') {
    const { accessor } = target.entry;
    const hasSecrets = deps.router.byAccessor(accessor)?.type.secrets !== undefined;
    return hasSecrets ? { type: 'secrets', mountAccessors: [accessor], byClient: true } : undefined;
  }
  if (target.kind !== 'objects') return undefined;
  const { mount, secrets, values = 'deleted' } = target;
  const tree = mount.type.secrets;
  if (!tree || !secrets || values === 'kept' || values === 'replaced') return undefined;
  const paths = secrets === 'all' ? undefined : secrets.map((name) => tree.readPaths(name)[0]);
  return { type: 'secrets', mountAccessors: [mount.entry.accessor], byClient: true, ...(paths && { paths }) };
}

/** The other clients that have lately read the target's secrets. Only previews ask, since all nodes must respond. */
export async function* recentReaders(
  service: UsageService,
  { target, caller, isPreview }: DependentsSearch,
): AsyncIterable<Dependent | string> {
  const selector = isPreview ? selectorOf(service, target) : undefined;
  if (!selector) return;
  const { namespace } = target;
  const { router } = service.deps;
  const { groups, coverage } = await service.knownUsage(selector, RECENT);
  const isVisible = [READERS_PATH, SEARCH_PATH].every((path) =>
    permits(caller, { namespace, path, operation: 'update', sudo: true }),
  );
  const own = caller.principal?.token;
  const ownDigest = own && tokenDigestOf(own);
  const names = new Set<string>();
  for (const { client, version, mountAccessor = '' } of groups) {
    const isCaller = client?.entityId === own?.entityId && client?.tokenDigest === ownDigest && !client?.actorId;
    // A copy or a review reads once, and names no version.
    const isIndirect = version === undefined && router.byAccessor(mountAccessor)?.type.secrets?.rotatable !== undefined;
    if (client && !isCaller && !isIndirect) names.add(client.clientName ?? client.displayName);
  }
  for (const name of names) yield { consequence: AFFECTS, name, isVisible };
  if (!coverage.complete) yield `its readers are known only since ${coverage.start_time}`;
}
