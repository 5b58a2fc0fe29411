import { badRequest } from '@coffer/sdk';
import { checkExclusions } from './exclusions.ts';

export const isTrue = (text: string | undefined): boolean => text === 'true' || text === '1' || text === 't';

/** What all types of devices have. */
const COMMON_OPTIONS = ['elide_list_responses', 'exclude', 'format', 'hmac_accessor', 'log_raw', 'prefix'];

/**
 * Judges the names of all options, and the values of those that all types of devices have.
 *
 * @param own names of the options that only this type has; undefined: nobody knows the type
 * @throws RequestError
 */
export async function checkOptions(
  options: Readonly<Record<string, string>>,
  own: readonly string[] | undefined,
): Promise<void> {
  if (own) refuseUnknown(Object.keys(options), [...own, ...COMMON_OPTIONS]);
  const { format, prefix, log_raw: raw, hmac_accessor: accessor, elide_list_responses: elide } = options;
  if (format !== undefined && format !== 'json' && format !== 'jsonx')
    throw badRequest(`unknown format type "${format}": expected json or jsonx`);
  for (const [name, value] of Object.entries({ log_raw: raw, hmac_accessor: accessor, elide_list_responses: elide })) {
    if (value !== undefined && !['true', 'false', '1', '0', 't', 'f'].includes(value))
      throw badRequest(`option "${name}" must be true or false`);
  }
  await checkExclusions(options.exclude);
  // What begins each line must not be a command or a line of cron (CVE-2025-6000). No command ends with a colon, and
  // collectors of logs want no more than "@cee: ".
  if (prefix !== undefined && (prefix.length > 64 || !/^(@?[\w.-]+: ?)?$/.test(prefix)))
    throw badRequest(
      'option "prefix" may be a word of letters, digits and . _ - that ends with a colon, such as "@cee: "',
    );
}

/**
 * One that has no effect is worse than none: an operator would rely on a filter, or on raw values, that are not there.
 */
function refuseUnknown(names: readonly string[], known: readonly string[]): void {
  const unknown = names.filter((name) => !known.includes(name));
  if (unknown.length === 0) return;
  const told = unknown.map((name) => `"${name}"`).join(', ');
  throw badRequest(`unknown options of the audit device: ${told}; expected ${known.toSorted().join(', ')}`);
}
