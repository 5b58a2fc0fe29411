import type { Change } from './change.ts';

/** The previous release reports the setting of the node that is asked. This one lacks the route. */
export const COMPATIBILITY_CHANGE: Change = {
  code: 'compatibility-setting',
  needsAction: true,
  change: 'The rules of compatibility = "0.3" are in effect here. They are gone, so an upgraded node stays sealed',
  remedy:
    'Apply the remedies of "operator upgrade check" of the old release, and set compatibility = "none" on all nodes',
  async *find(namespace, { server, reader }) {
    if (server !== 'Coffer' || namespace.path !== reader.top) return;
    const path = `${reader.top}sys/compatibility`;
    const state = await reader.readOptional(path);
    if (state?.enabled === true) yield { path, detail: String(state.reason) };
  },
};
