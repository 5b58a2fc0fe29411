/** Which rules match a request, and in which order: "Which rule decides" of docs/concepts/policies.md. */

/**
 * @typedef {object} Rule
 * @property {string} path a pattern, from the root namespace
 * @property {string[]} capabilities
 * @property {string[]} [mfa]
 * @property {boolean} [approval]
 * @property {string[]} [controlled] the capabilities that need the approval, by default all
 * @property {'inside' | 'outside'} [cidr] where the test's client is, relative to `allowed_client_cidrs`
 * @property {number} [minWrap]
 * @property {number} [maxWrap]
 * @property {Record<string, unknown[]>} [allowed]
 * @property {Record<string, unknown[]>} [denied]
 * @property {string[]} [required]
 * @property {string} [expiration]
 * @property {{written: string, key: string, value?: string, kind: 'usable' | 'missing' | 'slash' | 'wildcard'}} [template]
 *   how its path is written, and the entity's metadata that fills it
 *
 * @typedef {object} Request
 * @property {string} operation
 * @property {string} path from the root namespace. That of a list ends with a slash
 * @property {object} [data]
 * @property {number} [wrap] the wrapping TTL in seconds
 */

/** @param {string} pattern @param {string} path */
export function matches(pattern, path) {
  // A lease prefix is the same with and without its slash.
  if (/\/revoke-prefix\/.+\/$/.test(pattern) && !path.endsWith('/')) return matches(pattern.slice(0, -1), path);
  const isPrefix = pattern.endsWith('*');
  const wanted = (isPrefix ? pattern.slice(0, -1) : pattern).split('/');
  const given = path.split('/');
  if (isPrefix ? given.length < wanted.length : given.length !== wanted.length) return false;
  return wanted.every(
    (part, at) =>
      part === '+' || (isPrefix && at === wanted.length - 1 ? given[at].startsWith(part) : given[at] === part),
  );
}

/** Whether it has not expired, and its template has a value. @param {Rule} rule */
export const isInForce = ({ expiration, template }) =>
  !(Date.parse(expiration) <= Date.now()) && template?.kind !== 'missing';

/** @param {Rule} rule */
export const isUnusable = ({ template }) => ['slash', 'wildcard'].includes(template?.kind);

/** @param {Rule} rule */
export const forbids = ({ capabilities }) => capabilities.length === 0 || capabilities.includes('deny');

const isExact = (pattern) => !/[+*]/.test(pattern);

const byPriority = (a, b) =>
  isExact(b) - isExact(a) ||
  b.search(/[+*]/) - a.search(/[+*]/) ||
  a.endsWith('*') - b.endsWith('*') ||
  a.split('+').length - b.split('+').length ||
  b.length - a.length ||
  (a < b ? 1 : -1);

/** @param {Rule[]} rules @param {string} path @returns {Rule[][]} the rules of each matching pattern, the best first */
export function rulesFor(rules, path) {
  const merged = Map.groupBy(
    rules.filter((rule) => matches(rule.path, path)),
    (rule) => rule.path,
  );
  return [...merged.keys()].sort(byPriority).map((pattern) => merged.get(pattern));
}

/** @param {Rule[] | undefined} merged @param {string} capability */
export const has = (merged, capability) => merged?.some((rule) => rule.capabilities.includes(capability)) ?? false;

/** @param {Request} request */
export const isList = ({ operation }) => operation === 'list' || operation === 'scan';

/** @param {Request} request @returns {string[]} a list has two: with and without its trailing slash */
export const spellings = (request) => (isList(request) ? [request.path, request.path.slice(0, -1)] : [request.path]);

/**
 * @param {Rule[]} rules
 * @param {Request} request
 * @param {import('./differences.mjs').AsVault} asVault
 * @returns {Rule[][]} as `rulesFor`, with the order that lists have
 */
export function ranked(rules, request, asVault) {
  if (!isList(request)) return rulesFor(rules, request.path);
  const [slash, bare] = spellings(request).map((path) => ({
    exact: [],
    patterns: [],
    ...Object.groupBy(rulesFor(rules, path), ([rule]) => (isExact(rule.path) ? 'exact' : 'patterns')),
  }));
  const denyFirst = (first, second) =>
    has(second[0], 'deny') && !asVault.listUnderDeny ? [...second, ...first] : [...first, ...second];
  return [...denyFirst(slash.exact, bare.exact), ...denyFirst(bare.patterns, slash.patterns)];
}
