import type { ConditionType, Finding, OwnedObject } from '@coffer/core-api';
import { loopShare } from '@coffer/kernel';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import { departureOf } from './departure.ts';
import { OwnerRights } from './owner-rights.ts';
import type { OwnersDeps } from './owner-rights.ts';

/** A scan that takes longer runs in the background, and is followed by a pause of `PAUSE_FACTOR` times its duration. */
const QUICK_MS = 100;
const PAUSE_FACTOR = 50;
const PAUSE_MS_MAX = 120_000;
const NAMED_MAX = 5;

function findingOf([{ type, name, namespace, path }, losses]: readonly [OwnedObject, readonly string[]]): Finding {
  const count = `${String(losses.length)} of the associations of ${path.split('/').slice(3, 5).join('/')}`;
  const what = type === 'sync-association' ? count : `the ${type.replace('-', ' ')} ${name}`;
  const owners = [...new Set(losses)];
  const named = owners.slice(0, NAMED_MAX).join('; ') + (owners.length > NAMED_MAX ? '; and others' : '');
  const message = `The owner of ${what} has lost the right to set it up. Owned by ${named}.`;
  const shown = type === 'sync-association' ? path.replace(/\/set$/, '') : path;
  return { namespace, path: shown, message, command: ['coffer write', path, 'take_over=true'] };
}

async function scan(deps: OwnersDeps): Promise<readonly Finding[]> {
  const rights = new OwnerRights(deps);
  const lost = new Map<string, [OwnedObject, string[]]>();
  for (const part of [deps.sync(), deps.events()])
    for await (const object of part.ownedBy(ROOT_NAMESPACE)) {
      await loopShare();
      const departure = object.type === 'sync-association' ? undefined : await departureOf(deps, object.owner);
      const loss = departure === undefined ? await rights.lossOf(object) : `${departure}. It is paused`;
      if (loss === undefined) continue;
      const key = object.namespace.path + object.path;
      if (!lost.has(key)) lost.set(key, [object, []]);
      lost.get(key)?.[1].push(`${object.owner.name}: ${loss}`);
    }
  return [...lost.values()].map(findingOf);
}

/** The detector. Rights also end by expiry, without any write, so it has to look at each owner again. */
export function pacedScan(deps: OwnersDeps): () => Promise<readonly Finding[]> {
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
  effect: 'A destination or webhook whose owner is disabled or deleted is paused. All else still sends.',
  remedy: 'Check where it sends, and remove it if it is not needed. The command makes you the owner, and resumes it.',
  runbook: 'operations/owners.md#taking-over',
  detect: ({ findings }) => findings(),
};
