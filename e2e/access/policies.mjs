/** Draws policy rules, and writes them in HCL. */

/** @import {Request, Rule} from './model/rules.mjs' */
/** @import {SeededRandom} from '../../libs/testing/dist/sim/seeded-random.js' */

export const ALL = ['create', 'read', 'update', 'patch', 'delete', 'list', 'scan', 'subscribe', 'sudo'];
export const METHODS = ['phone', 'tablet'];
export const MISSING_METHOD = 'missing';

const VALUE_LISTS = [[], ['x'], ['x', 'y'], ['x', 'y'], ['x*'], ['*'], ['z'], [['x', 'y']], [1, true], ['1', 'true']];
const VALUES = [
  'x',
  'y',
  'z',
  'xa',
  'x,y',
  '',
  ['x'],
  ['x'],
  ['x', 'y'],
  ['x', 'z'],
  [],
  [['x']],
  1,
  '1',
  true,
  'true',
  null,
];

/** @type {Record<string, (random: SeededRandom) => Partial<Rule>>} */
export const RESTRICTIONS = {
  none: () => ({}),
  deny: () => ({ capabilities: ['deny'] }),
  empty: () => ({ capabilities: [] }),
  mfa: (random) => ({ mfa: [random.chance(100) ? MISSING_METHOD : random.pick(METHODS)] }),
  approval: () => ({ approval: true }),
  approvalOfWrites: () => ({ capabilities: ALL, approval: true, controlled: ['create', 'update'] }),
  cidr: (random) => ({ cidr: random.chance(800) ? 'outside' : 'inside' }),
  wrapping: (random) =>
    random.pick([
      { minWrap: random.pick([0, 600, 6000]) },
      { maxWrap: random.pick([0, 600, 6000]) },
      { maxWrap: 600 },
      { maxWrap: 6000 },
      { minWrap: 600, maxWrap: 6000 },
    ]),
  parameters: (random) =>
    random.pick([
      { allowed: { p: random.pick(VALUE_LISTS) } },
      { allowed: { p: random.pick(VALUE_LISTS), '*': [] } },
      { denied: { p: random.pick(VALUE_LISTS) } },
      random.pick([{ required: ['p'] }, { denied: { '*': [] } }]),
    ]),
};

/** Adds parameters and a wrapping TTL. @param {SeededRandom} random @param {Request} request @returns {Request} */
export function drawOptions(random, request) {
  const wrap = random.chance(350) ? random.pick([0, 300, 600, 3000, 3000, 9000]) : undefined;
  if (request.operation === 'read' && random.chance(200))
    return { ...request, wrap, data: { p: random.pick(['x', 'z']) } };
  if (!['create', 'update'].includes(request.operation)) return { ...request, wrap };
  const p = random.pick(VALUES);
  return { ...request, wrap, data: random.pick([{ p }, { p }, { p }, { p, q: 'x' }, { q: 'x' }]) };
}

/** A pattern that matches the path, mostly a narrow one. @param {SeededRandom} random @param {string} path */
export function drawPattern(random, path) {
  const parts = (random.chance(400) ? path.replace(/\/$/, '') : path).split('/');
  if (parts.length > 2 && random.chance(150)) parts[random.below(parts.length - 1)] = '+';
  const below = (count) => `${parts.slice(0, Math.max(1, count)).join('/')}/*`;
  if (random.chance(80)) return below(random.below(parts.length));
  return random.pick([parts.join('/'), `${parts.join('/')}*`, parts.length > 2 ? below(parts.length - 1) : path]);
}

/** `create` and `update` stay together: the model does not know which objects exist. */
function drawCapabilities(random, operation) {
  const needed = ['create', 'update'].includes(operation) ? ['create', 'update'] : [operation];
  return random.pick([ALL, ALL, [...needed, 'sudo'], ALL.filter((capability) => !needed.includes(capability))]);
}

/** @param {SeededRandom} random @param {string} path @param {string} operation @param {string} kind @returns {Rule} */
export function drawRule(random, path, operation, kind) {
  const rule = { path, capabilities: drawCapabilities(random, operation), ...RESTRICTIONS[kind](random) };
  const second =
    !['deny', 'empty'].includes(kind) && random.chance(150) ? random.pick(['mfa', 'approval', 'cidr']) : 'none';
  return { ...RESTRICTIONS[second](random), ...rule };
}

/** A loopback address that requests have only if they ask for it. */
export const SECOND_ADDRESS = '127.0.0.2';
const CIDRS = { inside: ['127.0.0.0/8'], second: [`${SECOND_ADDRESS}/32`], outside: ['192.0.2.0/24'] };
const json = JSON.stringify;
const controlledIn = ({ controlled }) => (controlled ? `controlled_capabilities = ${json(controlled)}` : '');
const block = (map) => map && `{ ${Object.entries(map).map(([name, list]) => `"${name}" = ${json(list)}`)} }`;

/** @param {{namespace: string, rules: Rule[]}} policy */
export function hclOf({ namespace, rules }) {
  const lines = rules.map((rule) => {
    const keys = Object.entries({
      capabilities: json(rule.capabilities),
      subscribe_event_types: rule.capabilities.includes('subscribe') && '["*"]',
      mfa_methods: json(rule.mfa),
      control_group:
        rule.approval && `{ factor "f" { ${controlledIn(rule)} identity { group_names = ["managers"] } } }`,
      allowed_client_cidrs: json(CIDRS[rule.cidr]),
      min_wrapping_ttl: json(rule.minWrap),
      max_wrapping_ttl: json(rule.maxWrap),
      allowed_parameters: block(rule.allowed),
      denied_parameters: block(rule.denied),
      expiration: json(rule.expiration),
      required_parameters: json(rule.required),
    }).flatMap(([key, value]) => (value ? [`${key} = ${value}`] : []));
    return `path "${rule.template?.written ?? rule.path.slice(namespace.length)}" { ${keys.join(' ')} }`;
  });
  return lines.join('\n') || '# no rules';
}
