import type { ConditionType, Finding, OwnedObject } from '@coffer/core-api';
import type { PartDeps } from '@coffer/core-define-part';
import { ROTATIONS_PATH } from '@coffer/feature-kv-rotation';
import { loopShare } from '@coffer/kernel';
import { ROOT_NAMESPACE } from '@coffer/sdk';

export type OwnerScanDeps = PartDeps<'owners', never>;

/** A scan that takes longer runs in the background, and is followed by a pause of `PAUSE_FACTOR` times its duration. */
const QUICK_MS = 100;
const PAUSE_FACTOR = 50;
const PAUSE_MS_MAX = 120_000;
const NAMED_MAX = 5;
const ROTATION_REMEDY =
  'Find them with "coffer kv rotation list", check their URLs, and run "coffer kv rotation set -take-over PATH".';

/** Objects whose names contain a secret's path are reported together, under this path. */
function groupPathOf({ type, path }: OwnedObject): string {
  if (type === 'secret-rotation') return ROTATIONS_PATH;
  return type === 'sync-association' ? path.replace(/\/set$/, '') : path;
}

function subjectOf({ type, name, path }: OwnedObject, count: number): string {
  if (type === 'secret-rotation') return `${String(count)} of the secret rotations`;
  if (type === 'sync-association')
    return `${String(count)} of the associations of ${path.split('/').slice(3, 5).join('/')}`;
  return `the ${type.replace('-', ' ')} ${name}`;
}

function findingOf([object, losses]: readonly [OwnedObject, readonly string[]]): Finding {
  const { type, namespace, path } = object;
  const owners = [...new Set(losses)];
  const named = owners.slice(0, NAMED_MAX).join('; ') + (owners.length > NAMED_MAX ? '; and others' : '');
  return {
    namespace,
    path: groupPathOf(object),
    message: `The owner of ${subjectOf(object, losses.length)} has lost the right to set it up. Owned by ${named}.`,
    ...(type === 'secret-rotation'
      ? { remedy: ROTATION_REMEDY }
      : { command: ['coffer write', path, 'take_over=true'] }),
  };
}

async function scan(deps: OwnerScanDeps): Promise<readonly Finding[]> {
  const rights = deps.owners.rights();
  const lost = new Map<string, [OwnedObject, string[]]>();
  for await (const object of deps.hooks.ownedBy(ROOT_NAMESPACE)) {
    await loopShare();
    const pause = await rights.pauseOf(object);
    const loss = pause === undefined ? await rights.lossOf(object) : `${pause}. It is paused`;
    if (loss === undefined) continue;
    const key = object.namespace.path + groupPathOf(object);
    if (!lost.has(key)) lost.set(key, [object, []]);
    lost.get(key)?.[1].push(`${object.owner.name}: ${loss}`);
  }
  return [...lost.values()].map(findingOf);
}

/** The detector. Rights also end by expiry, without any write, so it has to look at each owner again. */
export function pacedScan(deps: OwnerScanDeps): () => Promise<readonly Finding[]> {
  let latest: Promise<readonly Finding[]> = Promise.resolve([]);
  let nextMs = 0;
  return () => {
    const startMs = deps.clock.monotonicMs();
    if (startMs < nextMs) return latest;
    const running = scan(deps);
    if (nextMs === 0 || startMs > nextMs + PAUSE_MS_MAX) latest = running;
    nextMs = Infinity;
    const finish = (): void => {
      const tookMs = deps.clock.monotonicMs() - startMs;
      nextMs = tookMs > QUICK_MS ? startMs + tookMs + Math.min(tookMs * PAUSE_FACTOR, PAUSE_MS_MAX) : 0;
      latest = running;
    };
    running.then(finish, finish);
    return latest;
  };
}

export const ownerLostAccess: ConditionType<{ readonly findings: ReturnType<typeof pacedScan> }> = {
  code: 'owner-lost-access',
  severity: 'warning',
  scope: 'namespace',
  effect:
    "A destination, webhook or rotation is paused. So is an association that its destination's owner may not set.",
  remedy: 'Check where it sends, and remove it if it is not needed. The command makes you the owner, and resumes it.',
  runbook: 'operations/owners.md#taking-over',
  detect: ({ findings }) => findings(),
};
