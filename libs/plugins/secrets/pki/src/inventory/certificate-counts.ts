import { loopShare } from '@coffer/kernel';
import { defineTask } from '@coffer/sdk';
import type { MountContext, ReadableView, StorageView } from '@coffer/sdk';
import { certificates, revocations } from './certificate-store.ts';
import { LISTED_AT_ONCE, NameWalk } from '../names/name-walk.ts';
import type { Stretch } from '../names/name-walk.ts';
import type { Pki } from '../pki.ts';
import { autoTidy } from '../tidy/tidy.ts';
import type { AutoTidy } from '../tidy/tidy.ts';

async function count(view: ReadableView, stretch: Stretch): Promise<number> {
  const walk = new NameWalk(view);
  for (let total = 0, after = ''; ;) {
    const names = await walk.many(stretch, after);
    total += names.length;
    const last = names[LISTED_AT_ONCE - 1];
    if (last === undefined) return total;
    after = last;
    await loopShare();
  }
}

/** Counts by listing. A stored counter would make every issuance conflict with every other. */
export const countCertificates = async (
  view: ReadableView,
): Promise<{ readonly stored: number; readonly revoked: number }> => ({
  stored: await count(view, certificates),
  revoked: await count(view, revocations),
});

const TASK = 'counts';
const PUBLISH_EVERY_MS = 300_000;

/** Sets the gauges of `publish_stored_certificate_count_metrics`. */
export const publishingCounts = defineTask('certificate-counts', {
  work: 'derived-data',
  async run({ mount }: Pki): Promise<void> {
    const { stored, revoked } = await countCertificates(mount.view);
    const labels = { backend: mount.uuid };
    mount.meter.set('secrets.pki.{backend}.total_certificates_stored', stored, labels);
    mount.meter.set('secrets.pki.{backend}.total_revoked_certificates_stored', revoked, labels);
    await mount.transact(async (view) => schedulePublishing(mount, view, await autoTidy.get(view), PUBLISH_EVERY_MS));
  },
});

/** Starts or stops the task, as the configuration says. */
export async function schedulePublishing(
  mount: MountContext,
  view: StorageView,
  config: AutoTidy | undefined,
  inMs = 0,
): Promise<void> {
  if (config?.publish_stored_certificate_count_metrics)
    await publishingCounts.at(mount, view, TASK, mount.clock.nowMs() + inMs);
  else await publishingCounts.cancel(mount, view, TASK);
}
