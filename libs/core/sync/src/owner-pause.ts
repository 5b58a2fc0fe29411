import type { SyncDeps } from './deps.ts';
import { configuredBy } from './records.ts';
import type { Destination } from './records.ts';

/** Says that no value is sent to a destination because its owner has left, if so. Copies are still deleted. */
export async function ownerPauseOf(deps: SyncDeps, destination: Destination | undefined): Promise<string | undefined> {
  const owner = configuredBy(destination);
  const departure = owner && (await deps.owners().departureOf(owner));
  if (!destination || departure === undefined) return undefined;
  const id = `${destination.type}/${destination.name}`;
  return (
    `sync to ${id} is paused because its owner has left (${departure}): check where it sends, then write ` +
    `sys/sync/destinations/${id} with take_over=true`
  );
}
