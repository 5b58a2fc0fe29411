import { askData } from '../../api/ask.ts';
import type { Data } from '@coffer/api-types';

export const PLUGIN_TYPES = { secret: 'Secrets engine', auth: 'Auth method', database: 'Database' } as const;

/** One version of a plugin. */
export type Plugin = Data<'GET sys/plugins/catalog'>['detailed'][number];

export type Pin = Pick<Plugin, 'name' | 'type' | 'version'>;

export const PINS = 'sys/plugins/pins';

/** Every version of every plugin that this namespace may use. */
export async function readCatalog(): Promise<readonly Plugin[]> {
  return (await askData('GET sys/plugins/catalog')).detailed;
}

export const readPins = async (): Promise<readonly Pin[]> => (await askData('GET sys/plugins/pins')).pinned_versions;

export const pinnedVersion = (pins: readonly Pin[], plugin: Plugin): string | undefined =>
  pins.find(({ type, name }) => type === plugin.type && name === plugin.name)?.version;

export const labelOf = ({ name, version, builtin }: Plugin): string => (builtin ? name : `${name} ${version}`.trim());
