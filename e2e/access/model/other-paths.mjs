/** "Other paths to an object" of docs/concepts/policies.md, for the routes whose rules the test draws. */

/**
 * @import {Request} from './rules.mjs'
 *
 * @typedef {object} OtherRequest
 * @property {Request} request
 * @property {'narrower rules' | 'conditions' | 'restrictions'} obeys
 * @property {boolean} [hasOwnParameters] it takes other parameters, so that its parameter rules do not apply
 * @property {string} name of the object. Both paths end with it, or with it and `/tune`
 */

/** Paths that serve the same requests. A name follows those that end with a slash. */
const SAME = [
  ['sys/policies/acl/', 'sys/policy/'],
  ['sys/auth/', 'sys/mounts/auth/'],
  ['sys/rotate/config', 'sys/rotate/keyring/config'],
  ['sys/renew', 'sys/leases/renew'],
  ['sys/revoke', 'sys/leases/revoke'],
  ['sys/revoke-prefix/', 'sys/leases/revoke-prefix/'],
  ['sys/revoke-force/', 'sys/leases/revoke-force/'],
  ['identity/entity-alias', 'identity/alias'],
  ['identity/entity-alias/id/', 'identity/alias/id/'],
];

const DETAILED_LISTS = {
  'kv-v2/detailed-metadata/': 'kv-v2/metadata/',
  'sys/policies/detailed/acl/': 'sys/policies/acl/',
};

const REMOVAL = [
  'delete data',
  ...['create', 'update', 'delete'].map((one) => `${one} data conditions`),
  'update delete conditions',
];
const CHANGE = ['update data', 'update data conditions'];

/** For each request to a section of KV version 2, the operations and sections that it obeys. */
const KV2 = {
  'read subkeys': ['read data'],
  'patch data': ['update data conditions'],
  'delete data': [...REMOVAL, 'update delete'],
  'update delete': REMOVAL,
  'update undelete': CHANGE,
  'update destroy': [...REMOVAL, 'delete metadata conditions'],
  'create metadata': CHANGE,
  'update metadata': CHANGE,
  'patch metadata': CHANGE,
  'delete metadata': [...REMOVAL, 'update destroy', 'update destroy conditions'],
};

/** @param {Request} request @returns {OtherRequest[]} */
function ofSecret({ operation, path, wrap }) {
  if (operation === 'delete' && path.includes('kv-v1/'))
    return [{ request: { operation: 'update', path }, obeys: 'conditions', hasOwnParameters: true, name: '' }];
  const [, mount, section, name] = /^(.*kv-v2\/)(\w+)\/(.*)$/.exec(path) ?? [];
  return (KV2[`${operation} ${section}`] ?? []).map((entry) => {
    const [otherOperation, otherSection, obeys = 'narrower rules'] = entry.split(' ');
    const request = { operation: otherOperation, path: `${mount}${otherSection}/${name}`, wrap };
    return { request, obeys, hasOwnParameters: section !== 'subkeys', name };
  });
}

/** @param {Request} request @returns {OtherRequest[]} */
function ofSamePaths(request) {
  return SAME.flatMap((pair) => [pair, pair.toReversed()]).flatMap(([own, other]) => {
    const at = request.path.indexOf(own);
    const name = request.path.slice(at + own.length);
    if (at === -1 || (name !== '' && !own.endsWith('/'))) return [];
    if (own.endsWith('auth/') && !name.endsWith('/tune')) return [];
    const path = request.path.slice(0, at) + other + name;
    return [{ request: { ...request, path }, obeys: 'narrower rules', name: name.replace(/\/tune$/, '') }];
  });
}

/** @param {Request} request @returns {OtherRequest[]} */
function ofOwnRoute(request) {
  if (request.path.includes('sys/policies/trial/acl/')) {
    const path = request.path.replace('trial/', '');
    return [{ request: { operation: 'read', path, wrap: request.wrap }, obeys: 'restrictions', name: '' }];
  }
  return Object.entries(DETAILED_LISTS)
    .filter(([detailed]) => request.path.includes(detailed))
    .map(([detailed, ordinary]) => ({
      request: { ...request, operation: 'list', path: request.path.replace(detailed, ordinary) },
      obeys: 'restrictions',
      name: '',
    }));
}

/** Deleting one field of an AppRole is updating the role. @param {Request} request @returns {OtherRequest[]} */
function ofRoleField({ operation, path, wrap }) {
  const [, role] = /^(.*auth\/approle\/role\/[^/]+)\/[^/]+$/.exec(path) ?? [];
  if (operation !== 'delete' || !role) return [];
  return [
    { request: { operation: 'update', path: role, wrap }, obeys: 'narrower rules', hasOwnParameters: true, name: '' },
  ];
}

/** @param {Request} request @returns {OtherRequest[]} */
export const otherRequestsOf = (request) => [
  ...ofSecret(request),
  ...ofRoleField(request),
  ...ofSamePaths(request),
  ...ofOwnRoute(request),
];

/** How much of an object's name a pattern spells out. @param {string} pattern @param {string} path @param {string} name */
export function spelledOut(pattern, path, name) {
  if (name === '') return 0;
  if (pattern === path) return Infinity;
  const end = path.replace(/\/tune$/, '').split('/').length;
  const parts = pattern.split('/').slice(end - name.split('/').length, end);
  return parts.map((part) => (part === '+' ? '' : `${part}/`.replace('*/', ''))).join('').length;
}
