import { askData } from '../../api/ask.ts';
import type { Answers } from '../../api/ask.ts';

export const PLUGIN_TYPES = { secret: 'Secrets engine', auth: 'Auth method', database: 'Database' } as const;

/** One version of a plugin. */
export interface Plugin {
  readonly name: string;
  readonly type: keyof typeof PLUGIN_TYPES;
  /** '' for an external plugin without one. */
  readonly version: string;
  readonly builtin: boolean;
  readonly sha256?: string;
}

export type Pin = Pick<Plugin, 'name' | 'type' | 'version'>;

declare module '../../api/ask.ts' {
  interface Answers {
    'GET sys/plugins/pins': { readonly data: { readonly pinned_versions: readonly Pin[] } };
    'POST sys/plugins/pins/{type}/{name}': object | undefined;
    'DELETE sys/plugins/pins/{type}/{name}': object | undefined;
    'POST sys/plugins/catalog/{type}/{name}': undefined;
    'POST sys/plugins/reload/{type}/{name}': { readonly warnings: readonly string[] | null };
  }
}

export const PINS = 'sys/plugins/pins';

/** Every version of every plugin that this namespace may use. */
export async function readCatalog(): Promise<readonly Plugin[]> {
  const catalog: Answers['GET sys/plugins/catalog']['data'] & { readonly detailed?: readonly Plugin[] } =
    await askData('GET sys/plugins/catalog');
  return catalog.detailed ?? [];
}

export const readPins = async (): Promise<readonly Pin[]> => (await askData('GET sys/plugins/pins')).pinned_versions;

export const pinnedVersion = (pins: readonly Pin[], plugin: Plugin): string | undefined =>
  pins.find(({ type, name }) => type === plugin.type && name === plugin.name)?.version;

export const labelOf = ({ name, version, builtin }: Plugin): string => (builtin ? name : `${name} ${version}`.trim());
