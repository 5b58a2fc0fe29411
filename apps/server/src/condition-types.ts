import { conditionTypes } from '@coffer/node';
import { PLUGINS } from './plugins.ts';

/** All conditions and production checks of this program, for the reference and its tests. */
export const CONDITION_TYPES = conditionTypes({ list: (kind) => PLUGINS.filter((plugin) => plugin.kind === kind) });
