import { badRequest, field, rejectUnknownProtections } from '@coffer/sdk';
import { parseDeviceFilter } from './device-filter.ts';
import { checkExclusions } from './exclusions.ts';

export const isTrue = (text = ''): boolean => /^(?:true|t|1)$/i.test(text);
const isFalse = (text: string): boolean => /^(?:false|f|0)$/i.test(text);

/** Whether a device with these options writes JSONx, and not JSON. */
export const isJsonx = ({ format }: Readonly<Record<string, string>>): boolean => format?.toLowerCase() === 'jsonx';

/** Whether these options ask for only some of the entries. */
export const hasRoutingOptions = ({ filter = '', fallback }: Readonly<Record<string, string>>): boolean =>
  filter.trim() !== '' || isTrue(fallback);

/** What all types of devices have. */
const COMMON_OPTIONS = [
  'elide_list_responses',
  'exclude',
  'fallback',
  'filter',
  'format',
  'hmac_accessor',
  'log_raw',
  'prefix',
];

/**
 * Judges the names of all options, and the values of those that all types of devices have.
 *
 * @param own names of the options that only this type has; undefined: nobody knows the type
 * @returns warnings for the response
 * @throws RequestError
 */
export async function checkOptions(
  options: Readonly<Record<string, string>>,
  own: readonly string[] | undefined,
): Promise<readonly string[]> {
  const { format, prefix } = options;
  if (format !== undefined && !/^jsonx?$/i.test(format))
    throw badRequest(`unknown format type "${format}": expected json or jsonx`);
  for (const name of ['log_raw', 'hmac_accessor', 'elide_list_responses', 'fallback']) {
    const value = options[name];
    if (value !== undefined && !isTrue(value) && !isFalse(value))
      throw badRequest(`option "${name}" must be true or false`);
  }
  if ((await parseDeviceFilter(options.filter)) && isTrue(options.fallback))
    throw badRequest(
      'options "filter" and "fallback" cannot be combined: a fallback device gets what no filter matches',
    );
  await checkExclusions(options.exclude);
  // What begins each line must not be a command or a line of cron (CVE-2025-6000). No command ends with a colon, and
  // collectors of logs want no more than "@cee: ".
  if (prefix !== undefined && (prefix.length > 64 || !/^(@?[\w.-]+: ?)?$/.test(prefix)))
    throw badRequest(
      'option "prefix" must be an optional @, letters, digits or . _ -, a colon and an optional space, such as "@cee: "',
    );
  if (!own) return [];
  const known = [...own, ...COMMON_OPTIONS];
  rejectUnknownProtections('options', options, Object.fromEntries(known.map((name) => [name, optionField(name)])));
  return unknownOptions(Object.keys(options), known);
}

/** `exclude` and `mode` keep secrets from the readers of a log, which their names do not show. */
const optionField = (name: string) =>
  field.string('An option of an audit device.', name === 'exclude' || name === 'mode' ? { protection: 'limit' } : {});

function unknownOptions(names: readonly string[], known: readonly string[]): readonly string[] {
  const unknown = names.filter((name) => !known.includes(name));
  if (unknown.length === 0) return [];
  const told = unknown.map((name) => `"${name}"`).join(', ');
  return [`options of the audit device that have no effect: ${told}; expected ${known.toSorted().join(', ')}`];
}
