import type { INestApplicationContext } from '@nestjs/common';
import { CofferNode } from '@coffer/node';
import { canBeLost } from '@coffer/replication';
import { PresentState, mountOfKey } from '@coffer/rollback';
import type { RollbackDeps } from '@coffer/rollback';
import { PluginRegistry } from '@coffer/sdk-nest';

/** Returns the stored records that no part or engine declares. A sealed node has none to show. */
export async function undeclaredRecords(application: INestApplicationContext): Promise<readonly string[]> {
  const services = application.get(CofferNode).services();
  if (!services) return [];
  const { barrier } = services;
  const deps = { services: () => services, barrier, plugins: application.get(PluginRegistry) };
  const state = await PresentState.of(deps as unknown as RollbackDeps);
  const declarationOf = await state.declarations();
  const undeclared: string[] = [];
  for (const key of await barrier.keys({ from: '', to: '\u{10ffff}' })) {
    if (!canBeLost(key) || declarationOf(key)) continue;
    const place = mountOfKey(key);
    const entry = state.mountOf(key);
    if (!place) undeclared.push(key);
    // An external plugin declares nothing, and the records of a disabled mount are deleted in the background.
    else if (entry && (await state.typeOf(entry))) undeclared.push(`${entry.type}: ${place.within}`);
  }
  return undeclared;
}
