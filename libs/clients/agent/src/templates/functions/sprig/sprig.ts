import type { Functions } from '../define.ts';
import { SPRIG_NUMBERS } from './numbers.ts';
import { SPRIG_TEXTS } from './text.ts';
import { SPRIG_URLS } from './urls.ts';
import { SPRIG_VALUES } from './values.ts';
import { SPRIG_VERSIONS } from './versions.ts';
import { SPRIG_WORDS } from './words.ts';

/** The functions of the library sprig whose results depend on their arguments alone (http://masterminds.github.io/sprig). */
export const SPRIG_FUNCTIONS: Functions = Object.fromEntries(
  Object.entries({
    ...SPRIG_NUMBERS,
    ...SPRIG_TEXTS,
    ...SPRIG_URLS,
    ...SPRIG_VALUES,
    ...SPRIG_VERSIONS,
    ...SPRIG_WORDS,
  }).map(([name, run]) => [`sprig_${name}`, run]),
);
