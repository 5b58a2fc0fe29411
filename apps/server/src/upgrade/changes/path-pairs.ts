/*
 * The paths that have begun to obey the rules for another path to the same object. The routes declare these as
 * functions of a request, which cannot be asked about the patterns in a policy, so this table repeats them as patterns.
 * policy-changes.spec.ts compares it with the decisions of a node.
 */
import type { Capability } from '@coffer/core-api';
import { pathsOf } from '../stored-namespaces.ts';
import type { StoredNamespace } from '../stored-namespaces.ts';

/** In `path`, NAME stands for one segment and PATH for all the rest. Both name the same object in a pair. */
export interface Request {
  readonly path: string;
  readonly capability: Capability;
}

/** A request, and the other request whose rules it obeys. */
export interface PathPair {
  readonly sent: Request;
  readonly obeyed: Request;
  /** As `OtherPath.obeys`. */
  readonly obeys: 'narrower-rules' | 'conditions';
}

const CAPABILITIES: readonly Capability[] = ['create', 'read', 'update', 'patch', 'delete'];

/** Each of the `sent` paths obeys the rules for each other `obeyed` path, with the same capability. */
const obeying = (sent: readonly string[], obeyed: readonly string[], capabilities = CAPABILITIES): PathPair[] =>
  sent.flatMap((path) =>
    obeyed
      .filter((other) => other !== path)
      .flatMap((other) =>
        capabilities.map((capability) => ({
          sent: { path, capability },
          obeyed: { path: other, capability },
          obeys: 'narrower-rules' as const,
        })),
      ),
  );

const same = (...paths: readonly string[]): PathPair[] => obeying(paths, paths);
const sameAction = (...paths: readonly string[]): PathPair[] => obeying(paths, paths, ['update']);
const sameCredentials = (...paths: readonly string[]): PathPair[] => obeying(paths, paths, ['read', 'update']);

const pairs = (sent: readonly Request[], obeys: PathPair['obeys'], obeyed: readonly Request[]): PathPair[] =>
  sent.flatMap((request) => obeyed.map((other) => ({ sent: request, obeyed: other, obeys })));

function kvPairs(): PathPair[] {
  const request = (capability: Capability, section: string): Request => ({ capability, path: `${section}/PATH` });
  const write = request('update', 'data');
  const deleteLatest = request('delete', 'data');
  const deleteVersions = request('update', 'delete');
  const destroy = request('update', 'destroy');
  const deleteAll = request('delete', 'metadata');
  const removals = [deleteLatest, deleteVersions, destroy, deleteAll];
  const otherWrites = [request('update', 'undelete'), request('update', 'metadata'), request('patch', 'metadata')];
  return [
    ...pairs([request('read', 'subkeys')], 'narrower-rules', [request('read', 'data')]),
    ...pairs([deleteVersions, destroy, deleteAll], 'narrower-rules', [deleteLatest]),
    ...pairs([deleteLatest], 'narrower-rules', [deleteVersions]),
    ...pairs([deleteAll], 'narrower-rules', [destroy]),
    ...pairs(otherWrites, 'narrower-rules', [write]),
    ...pairs([...otherWrites, request('patch', 'data')], 'conditions', [write]),
    ...pairs(removals, 'conditions', [write, deleteLatest, deleteVersions]),
    ...pairs([destroy, deleteAll], 'conditions', [destroy, deleteAll]),
  ];
}

const APPROLE_FIELDS = [
  'bind-secret-id',
  'bound-cidr-list',
  'period',
  'policies',
  'secret-id-bound-cidrs',
  'secret-id-num-uses',
  'secret-id-ttl',
  'token-bound-cidrs',
  'token-max-ttl',
  'token-num-uses',
  'token-ttl',
];

/** An object and the paths of its single fields obey each other's rules. */
function withFields(object: string, fields: readonly string[], capabilities: readonly Capability[]): PathPair[] {
  const fieldPaths = fields.map((field) => `${object}/${field}`);
  return [...obeying(fieldPaths, [object], capabilities), ...obeying([object], fieldPaths, ['update'])];
}

/** An ID cannot be told from a name here, so a rule for one name counts for all IDs. */
const byNameAndId = (names: string, ids: string): PathPair[] => [
  ...obeying([`${ids}/+`], [`${names}/NAME`]),
  ...obeying([`${names}/+`], [`${ids}/NAME`]),
];

/** The requests that name an entity or a group in their body. */
function identityPairs(kind: 'entity' | 'group', ...otherWrites: readonly string[]): PathPair[] {
  const names = `identity/${kind}/name`;
  const ids = `identity/${kind}/id`;
  const object = [`${names}/NAME`, `${ids}/NAME`];
  const reads = object.map((path): Request => ({ path, capability: 'read' }));
  return [
    ...byNameAndId(names, ids),
    ...obeying([`identity/${kind}`, ...otherWrites], object, ['update']),
    ...pairs([{ path: `identity/lookup/${kind}`, capability: 'update' }], 'narrower-rules', reads),
  ];
}

/** Writing or deleting an alias updates the entity or group that has it. */
function aliasPairs(kind: 'entity' | 'group', ...routes: readonly string[]): PathPair[] {
  const writes = routes.flatMap((route): Request[] => [
    { path: `identity/${route}`, capability: 'update' },
    { path: `identity/${route}/id/+`, capability: 'update' },
    { path: `identity/${route}/id/+`, capability: 'delete' },
  ]);
  const updates = ['name', 'id'].map((by): Request => ({ path: `identity/${kind}/${by}/NAME`, capability: 'update' }));
  return pairs(writes, 'narrower-rules', updates);
}

/** An issuer or a key has an ID, perhaps a name, and perhaps the name `default`. */
const byAnyReference = (folder: string, action = ''): PathPair[] =>
  obeying([`${folder}/+${action}`], [`${folder}/NAME${action}`]);

const ISSUER_ACTIONS = [
  '',
  '/issue/+',
  '/sign/+',
  '/sign-verbatim',
  '/revoke',
  '/resign-crls',
  '/sign-revocation-list',
];

const MFA_ADMINISTRATION = ['admin-generate', 'admin-destroy'].map(
  (action) => [`identity/mfa/method/totp/${action}`, `sys/mfa/method/totp/+/${action}`] as const,
);

const CORE_PAIRS: readonly PathPair[] = [
  ...same('sys/policy/PATH', 'sys/policies/acl/PATH'),
  ...same('sys/auth/NAME/tune', 'sys/mounts/auth/NAME/tune'),
  ...sameAction('sys/rotate', 'sys/rotate/keyring'),
  ...same('sys/rotate/config', 'sys/rotate/keyring/config'),
  ...['renew', 'revoke'].flatMap((action) =>
    sameAction(`sys/${action}`, `sys/leases/${action}`, `sys/${action}/PATH`, `sys/leases/${action}/PATH`),
  ),
  ...['revoke-prefix', 'revoke-force'].flatMap((action) =>
    sameAction(`sys/${action}/PATH`, `sys/leases/${action}/PATH`),
  ),
  ...['init', 'update', 'verify', 'backup'].flatMap((step) => same(`sys/rotate/root/${step}`, `sys/rekey/${step}`)),
  ...['init', 'update', 'verify'].flatMap((step) =>
    same(`sys/rotate/recovery/${step}`, `sys/rekey-recovery-key/${step}`),
  ),
  ...same('sys/rotate/recovery/backup', 'sys/rekey/recovery-key-backup'),
  ...same('sys/generate-root-token/attempt', 'sys/generate-root/attempt', 'sys/generate-root'),
  ...sameAction('sys/generate-root-token/update', 'sys/generate-root/update'),
  ...identityPairs(
    'entity',
    'identity/entity/merge',
    'identity/entity/batch-delete',
    'identity/agent-registry/register',
    'identity/group',
    'identity/group/id/+',
    'identity/group/name/+',
    'identity/scim/v2/Users/+',
    'identity/scim/v2/Groups/+',
    ...MFA_ADMINISTRATION.flat(),
  ),
  ...identityPairs('group', 'identity/scim/v2/Groups/+'),
  ...MFA_ADMINISTRATION.flatMap(([byId, byName]) => obeying([byId], [byName.replace('+', 'NAME')], ['update'])),
  ...aliasPairs('entity', 'entity-alias', 'alias'),
  ...aliasPairs('group', 'group-alias'),
  ...byNameAndId('identity/agent-registry/registration/display-name', 'identity/agent-registry/registration/id'),
  ...byNameAndId('sys/mfa/method/+', 'identity/mfa/method/+'),
  ...byNameAndId('sys/config/oauth-resource-server', 'sys/config/oauth-resource-server/id'),
  ...same('identity/entity-alias/id/NAME', 'identity/alias/id/NAME'),
  ...obeying(
    ['identity/persona/id/NAME'],
    ['identity/entity-alias/id/NAME', 'identity/alias/id/NAME'],
    ['read', 'delete'],
  ),
  ...sameAction('identity/entity-alias', 'identity/alias'),
  ...obeying(['identity/persona'], ['identity/entity'], ['update']),
];

const ENGINE_PAIRS: Readonly<Record<string, readonly PathPair[]>> = {
  kv: pairs([{ path: 'PATH', capability: 'delete' }], 'conditions', [{ path: 'PATH', capability: 'update' }]),
  'kv-v2': kvPairs(),
  aws: sameCredentials('creds/NAME', 'sts/NAME'),
  gcp: ['key', 'token'].flatMap((kind) => sameCredentials(`roleset/NAME/${kind}`, `${kind}/NAME`)),
  pki: [
    ...['issue/NAME', 'sign/NAME', 'sign-verbatim', 'sign-verbatim/NAME'].flatMap((path) =>
      obeying([`issuer/+/${path}`], [path], ['update']),
    ),
    ...['sign-intermediate', 'sign-self-issued'].flatMap((action) => [
      ...obeying([`issuer/+/${action}`], [`root/${action}`], ['update']),
      ...obeying([`issuer/+/${action}`, `root/${action}`], [`issuer/NAME/${action}`], ['update']),
    ]),
    ...sameAction('root/generate/NAME', 'issuers/generate/root/NAME', 'root/rotate/NAME'),
    ...sameAction('intermediate/generate/NAME', 'issuers/generate/intermediate/NAME'),
    ...sameAction('config/ca', 'issuers/import/bundle'),
    ...obeying(['root/replace'], ['config/issuers'], ['update']),
    ...ISSUER_ACTIONS.flatMap((action) => byAnyReference('issuer', action)),
    ...byAnyReference('key'),
  ],
  ssh: [...byAnyReference('issuer'), ...same('issuer/default', 'config/ca')],
  transit: [
    ...['sign', 'hmac', 'verify'].flatMap((action) => obeying([`${action}/NAME/+`], [`${action}/NAME`], ['update'])),
    ...obeying(['export/+/NAME/+'], ['export/+/NAME'], ['read']),
    ...obeying(['export/+/NAME'], ['export/+/NAME/latest'], ['read']),
  ],
};

const AUTH_PAIRS: Readonly<Record<string, readonly PathPair[]>> = {
  approle: [
    ...withFields('role/NAME', APPROLE_FIELDS, ['read', 'update', 'delete']),
    ...obeying(['role/NAME/custom-secret-id'], ['role/NAME/secret-id'], ['update']),
  ],
  userpass: withFields('users/NAME', ['password', 'policies'], ['update']),
  aws: [
    ...same('identity-accesslist/NAME', 'identity-whitelist/NAME'),
    ...same('roletag-denylist/PATH', 'roletag-blacklist/PATH'),
    ...['tidy', 'config/tidy'].flatMap((folder) => [
      ...sameAction(`${folder}/identity-accesslist`, `${folder}/identity-whitelist`),
      ...sameAction(`${folder}/roletag-denylist`, `${folder}/roletag-blacklist`),
    ]),
  ],
  gcp: obeying(['role/NAME/labels', 'role/NAME/service-accounts'], ['role/NAME'], ['update']),
};

/** Yields each pair of a namespace, with the prefix that its paths are relative to. */
export function* pathPairsOf(namespace: StoredNamespace): Iterable<readonly [prefix: string, pair: PathPair]> {
  for (const pair of CORE_PAIRS) yield [namespace.path, pair];
  for (const [mounts, table] of [
    [namespace.engines, ENGINE_PAIRS],
    [namespace.authMethods, AUTH_PAIRS],
  ] as const)
    for (const [type, ofType] of Object.entries(table))
      for (const mount of pathsOf(mounts, type)) for (const pair of ofType) yield [mount, pair];
}
