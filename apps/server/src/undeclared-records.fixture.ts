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
    const mount = place && services.mounts.live(place.uuid);
    if (!place) undeclared.push(key);
    // External plugins and the engines of tests declare nothing. Each built-in engine must, by record-kinds.spec.ts.
    else if (mount ? mount.partOfCore || mount.type.records : await state.typeOf(state.mountOf(key)))
      undeclared.push(`${String(state.mountOf(key)?.type)}: ${place.within}`);
  }
  return undeclared;
}
