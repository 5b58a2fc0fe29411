import { FORMAT_6_RECORDS } from './format-6.mjs';
import { FORMAT_7_RECORDS } from './format-7.mjs';

/**
 * Returns the kinds of record that the snapshot of a release holds, by name.
 *
 * @param {{format: number}} release
 * @returns {Record<string, import('./format-6.mjs').Kind>}
 */
export const recordsOf = ({ format }) => ({
  ...(format >= 6 && FORMAT_6_RECORDS),
  ...(format >= 7 && FORMAT_7_RECORDS),
});
