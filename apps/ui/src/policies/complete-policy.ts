/** What can be written at a place of a policy. */
export interface Completion {
  /** How much of what is before the cursor the words stand for, in characters. */
  readonly typed: number;
  readonly words: readonly string[];
}

const CAPABILITIES = ['create', 'read', 'update', 'patch', 'delete', 'list', 'scan', 'subscribe', 'sudo', 'deny'];

/** What a rule may say; the server refuses anything else. */
const SETTINGS = [
  'capabilities',
  'comment',
  'allowed_parameters',
  'denied_parameters',
  'required_parameters',
  'min_wrapping_ttl',
  'max_wrapping_ttl',
  'expiration',
  'allowed_client_cidrs',
  'control_group',
  'mfa_methods',
  'subscribe_event_types',
];

const WORD = /[A-Za-z_]*$/;

/**
 * Completes a policy by what is before the cursor.
 *
 * @param isAsked somebody wants to see all; else an Enter behind a bracket would take the first
 * @param pathsFor the paths that begin with a text, as far as the session may know them
 */
export async function completePolicy(
  before: string,
  isAsked: boolean,
  pathsFor: (begun: string) => Promise<readonly string[]>,
): Promise<Completion | undefined> {
  const line = before.slice(before.lastIndexOf('\n') + 1);
  if (/^\s*(#|\/\/)/.test(line)) return undefined;
  const path = /\bpath\s+"([^"]*)$/.exec(line)?.[1];
  if (path !== undefined) return { typed: path.length, words: await pathsFor(path) };
  const word = WORD.exec(before)?.[0] ?? '';
  const rest = before.slice(0, before.length - word.length);
  if (/\bcapabilities\s*=\s*\[([^\]"]*"[^"]*")*[^\]"]*"$/.test(rest))
    return { typed: word.length, words: CAPABILITIES };
  // Elsewhere a name begins a line, or a block.
  if (!/(^|[\n{])[ \t]*$/.test(rest) || (word === '' && !isAsked)) return undefined;
  const isInRule = rest.lastIndexOf('{') > rest.lastIndexOf('}');
  return { typed: word.length, words: isInRule ? SETTINGS : ['path'] };
}
