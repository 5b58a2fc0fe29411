import { effectOf } from '@coffer/core-authorizer';
import { newestFeatureOf, requiredFormat } from '@coffer/core-pipeline';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { Request } from '@coffer/sdk';
import { readFileSync } from 'node:fs';
import { FORMAT_FEATURES } from '../format-features.ts';
import { mountAllTypes, routesOf } from './routes.fixture.ts';
import type { Route } from './routes.fixture.ts';
import { TestServer } from './test-server.fixture.ts';

// Compares the path lists with the declarations that replace them. path-lists.txt has every difference.

const ON_SECONDARY =
  /^sys\/(replication\/.+|storage\/raft\/(configuration|status|remove-peer|promote|demote|autopilot\/.+|bootstrap\/.+)|(rekey|rekey-recovery-key|rotate\/root|rotate\/recovery)\/(init|update|verify)|seal|step-down|ha-status|seal-backend-status|decode-token|compatibility|metrics|monitor|loggers(\/.+)?|host-info|in-flight-req|pprof(\/.*)?|internal\/ui\/unauthenticated-messages)$/;
const NOT_FORWARDED =
  /^sys\/(?:generate-root|rekey|rotate\/(?:root|recovery)|sealwrap\/|storage\/raft\/(?!snapshot-auto))/;
const REMEDIES = /^sys\/(?:audit|quotas|generate-root|generate-root-token|rotate|rekey)(?:\/|$)/;
const RENEWALS = /^(?:auth\/token|sys|sys\/leases)\/renew/;
const OF_CALLER: ReadonlySet<string> = new Set([
  'auth/token/lookup-self',
  'auth/token/renew-self',
  'auth/token/revoke-self',
]);
const OF_TOKEN: ReadonlySet<string> = new Set([
  'auth/token/lookup',
  'auth/token/renew',
  'auth/token/revoke',
  'auth/token/revoke-orphan',
]);
const OF_ACCESSOR: ReadonlySet<string> = new Set([
  'auth/token/lookup-accessor',
  'auth/token/renew-accessor',
  'auth/token/revoke-accessor',
]);
const OF_LEASE = /^sys\/(?:leases\/(?:lookup|renew|revoke)|renew|revoke)(?:$|\/(.+)$)/;
const HARMLESS = [
  /^auth\/token\/(create(-orphan|\/.+)?|lookup(-self|-accessor)?|(renew|revoke)-self)$/,
  /^sys\/(capabilities(-self|-accessor)?|wrapping\/lookup|leases\/(lookup|renew)(\/.+)?|mfa\/validate)$/,
];
const HARMLESS_READS = /^sys\/(internal\/(ui|specs)|mounts|auth|namespaces|policy|policies\/acl)(\/|$)/;
const CHECKS_OTHER_PATHS =
  /^sys\/(?:secrets\/|events\/subscribe|internal\/audit\/(?:secret-readers|unread-secrets)|policies\/trial\/)/;
const IN_EACH_NAMESPACE: readonly string[] = [
  'auth',
  'capabilities',
  'capabilities-accessor',
  'capabilities-self',
  'compatibility',
  'config/control-group',
  'config/oauth-resource-server',
  'control-group',
  'events/subscribe',
  'events/webhooks',
  'ha-status',
  'incidents',
  'internal/audit/policy-replay',
  'internal/audit/policy-usage',
  'internal/audit/search',
  'internal/audit/secret-readers',
  'internal/audit/unread-secrets',
  'internal/counters/activity',
  'internal/counters/entities',
  'internal/counters/requests',
  'internal/counters/tokens',
  'internal/explain',
  'internal/specs',
  'internal/ui',
  'leader',
  'leases',
  'locked-users',
  'managed-keys',
  'mfa',
  'mounts',
  'namespaces',
  'plugins',
  'policies',
  'policy',
  'quotas/usage',
  'remount',
  'renew',
  'revoke',
  'revoke-force',
  'revoke-prefix',
  'seal-status',
  'secrets',
  'tasks/failing',
  'tools',
  'version-history',
  'wrapping',
];

const VALUES = [
  '',
  0,
  false,
  true,
  7,
  ...'x nomad aws-ec2 google-gcs mfa_methods= "recover" canonical_arn racf phrase json mssql-database-plugin pkcs1v15 /dev/stderr managed_key pkcs12_bundle'.split(
    ' ',
  ),
];
const MEMBERS = FORMAT_FEATURES.flatMap(({ fields = [], values = {} }) => [...fields, ...Object.keys(values)]).filter(
  (name) => name.includes('.'),
);

/** By the list, and by the declaration. */
function propertiesOf({ path, operation, declared: d }: Route): Record<string, readonly [unknown, unknown]> {
  const isWrite = ['update', 'patch', 'delete'].includes(operation);
  const isListed = ON_SECONDARY.test(path) || (path === 'sys/storage/raft/snapshot' && !isWrite);
  const isServed = d.onSecondary === 'serve' || (d.onSecondary === 'serve-reads' && !isWrite);
  const isRejected = d.onSecondary === 'reject' || (d.effect === 'site' && d.onSecondary !== 'forward');
  const effect = effectOf(d, operation);
  const isAlwaysStored = !isWrite || operation === 'delete' || effect === 'site';
  const needsNoReview = !isWrite && (operation !== 'read' || (d.unauthenticated && !d.optionalToken));
  return {
    namespaces: [
      IN_EACH_NAMESPACE.some((one) => `${path}/`.startsWith(`sys/${one}/`)) && !d.rootNamespaceOnly,
      d.rootNamespaceOnly === false,
    ],
    served: [d.whileSealed || isListed, d.whileSealed || isServed],
    notForwarded: [d.whileSealed || isListed || NOT_FORWARDED.test(path), d.whileSealed || isServed || isRejected],
    reserve: [
      isAlwaysStored ||
        REMEDIES.test(path) ||
        (effect === 'withdrawal' && path.endsWith('/tidy')) ||
        (d.unauthenticated && /^(sys|identity)\/mfa\//.test(path)),
      isAlwaysStored || d.onFullDisk === 'reserve',
    ],
    renewal: [RENEWALS.test(path), d.onFullDisk === 'renewal'],
    caller: [OF_CALLER.has(path), d.namespaceOf === 'caller'],
    token: [OF_TOKEN.has(path), d.namespaceOf === 'token'],
    accessor: [OF_ACCESSOR.has(path), d.namespaceOf === 'accessor'],
    lease: [OF_LEASE.test(path), d.namespaceOf === 'lease'],
    awaits: [operation === 'update' && path.startsWith('sys/audit/'), operation === 'update' && d.awaitsServingSites],
    harmless: [
      needsNoReview || HARMLESS.some((one) => one.test(path)) || (!isWrite && HARMLESS_READS.test(path)),
      needsNoReview || d.harmless === true || (!isWrite && d.harmless),
    ],
    otherPaths: [CHECKS_OTHER_PATHS.test(path), d.checksOtherPaths],
    folders: [path.startsWith('sys/secrets/'), d.checksOtherPaths === 'folders'],
  };
}

function* formatDifferences(server: TestServer, { name, path: plain, operation, declared }: Route): Generator<string> {
  if (!['update', 'patch', 'delete'].includes(operation)) return;
  const keys = [
    ...Object.keys(declared.fields),
    ...MEMBERS.filter((one) => (one.split('.')[0] ?? '') in declared.fields),
  ];
  for (const path of new Set([plain, plain.replace(/\/x$/, '/kms'), `${plain}/x`])) {
    const route = server.node.services()?.router.route(ROOT_NAMESPACE, path);
    if (route?.path?.pattern !== declared.pattern) continue;
    for (const key of path === plain && operation !== 'delete' ? ['', ...keys] : [''])
      for (const value of VALUES)
        for (const namespace of [ROOT_NAMESPACE, { id: 'n1', path: 'team/' }]) {
          const [outer = '', member] = key.split('.');
          const request = {
            path,
            operation,
            namespace,
            data: { [outer]: member ? { [member]: value } : value },
          } as Request;
          const isLegacy = (): boolean => namespace !== ROOT_NAMESPACE;
          const before =
            operation === 'delete' ? undefined : newestFeatureOf(FORMAT_FEATURES, request, route, isLegacy)?.format;
          const after = requiredFormat(declared, request, isLegacy)?.format;
          if (before !== after) yield `${name} format ${key}: ${String(before)} -> ${String(after)}`;
        }
  }
}

it('declares on every route what the path lists say', async () => {
  const server = await TestServer.start();
  try {
    await mountAllTypes(server, '');
    const differences = routesOf(server, ROOT_NAMESPACE).flatMap((route) => [
      ...Object.entries(propertiesOf(route))
        .filter(([, [listed, declared]]) => !listed !== !declared)
        .map(([name, [listed]]) => `${route.name} ${listed ? 'loses' : 'gains'} ${name}`),
      ...new Set(formatDifferences(server, route)),
    ]);
    expect(differences.sort()).toEqual(
      readFileSync(new URL('path-lists.txt', import.meta.url), 'utf8')
        .trim()
        .split('\n'),
    );
  } finally {
    await server.stop();
  }
}, 120_000);
