import { readFileSync } from 'node:fs';
import type { Express } from 'express';
import { effectOf, isServedWhileLocked } from '@coffer/core-authorizer';
import type { CorePath, LiveMount } from '@coffer/core-api';
import { WELL_KNOWN } from '@coffer/gateway';
import { assert, silentLog } from '@coffer/kernel';
import type { NamespaceRef, Operation } from '@coffer/sdk';
import { builtInterface } from '../interface/built-interface.ts';
import { SESSION_API } from '../interface/session-front.ts';
import { pageApplication } from '../pages/page-application.ts';
import { PLUGINS } from '../plugins.ts';
import type { Call, TestServer } from './test-server.fixture.ts';

/** One operation on one declared path. */
export interface Route {
  /** As route-table.txt names it: `sys/mounts/:path+ read`. */
  readonly name: string;
  readonly operation: Operation;
  /** With `x` for each parameter. */
  readonly path: string;
  readonly declared: CorePath<unknown>;
}

/** The class of each route by its name, from route-table.txt. */
export const readRouteTable = (): ReadonlyMap<string, string> => parseRouteTable().table;

/** What follows `=` in route-table.txt, by the name of the route. */
export const readRouteEffects = (): ReadonlyMap<string, string> => parseRouteTable().effects;

/** What route-table.txt must say after `=`, by the route's declarations; undefined for a plain read. */
export function declaredEffectOf({ declared, operation }: Route): string | undefined {
  const effect = effectOf(declared, operation) ?? 'none';
  // With the only body that passes on an entity.
  if (isServedWhileLocked(declared, { operation, data: { disabled: true } })) return `${effect},while-locked`;
  const isWrite = ['update', 'patch', 'delete'].includes(operation);
  return isWrite || !['none', 'ordinary', 'site'].includes(effect) ? effect : undefined;
}

/** The words that begin with `+` in route-table.txt, by the name of the route. */
export const readRouteProperties = (): ReadonlyMap<string, string> => parseRouteTable().properties;

const WORDS = {
  publicOperations: '+public',
  onSecondary: '+secondary',
  awaitsServingSites: '+awaits-serving-sites',
  onFullDisk: '+full-disk',
  namespaceOf: '+namespace-of',
  harmless: '+harmless',
  checksOtherPaths: '+other-paths',
} satisfies { readonly [Trait in keyof CorePath]?: string };

/** What those words must be, by the route's declarations. */
export function declaredPropertiesOf({ declared, path }: Route): string {
  const isSystem = path.startsWith('sys/');
  return [
    ...(isSystem && !declared.rootNamespaceOnly ? ['+namespaces'] : []),
    ...(!isSystem && declared.rootNamespaceOnly ? ['+root-only'] : []),
    ...Object.entries(WORDS).flatMap(([trait, word]) => {
      const value = declared[trait as keyof typeof WORDS];
      if (!value) return [];
      return value === true ? word : `${word}=${String(value)}`;
    }),
  ].join(' ');
}

function parseRouteTable(): Record<'table' | 'effects' | 'properties', ReadonlyMap<string, string>> {
  const table = new Map<string, string>();
  const effects = new Map<string, string>();
  const properties = new Map<string, string>();
  let routeClass = '';
  for (const line of readFileSync(new URL('route-table.txt', import.meta.url), 'utf8').split('\n')) {
    if (line === '' || line.startsWith('#')) continue;
    if (line.startsWith('[')) {
      const [, name, reason] = /^\[([a-z-]+)\] (.+)$/.exec(line) ?? [];
      assert(name !== undefined && reason !== undefined, `"${line}" names a class and a reason`);
      routeClass = name;
      continue;
    }
    const [pattern = '', ...words] = line.split(' ');
    const operations = words.filter((word) => !word.startsWith('+'));
    for (const [operation = '', effect] of operations.map((text) => text.split('='))) {
      if (effect !== undefined) effects.set(`${pattern} ${operation}`, effect);
      assert(!table.has(`${pattern} ${operation}`), `"${line}" is listed once`);
      table.set(`${pattern} ${operation}`, routeClass);
      properties.set(`${pattern} ${operation}`, words.slice(operations.length).join(' '));
    }
  }
  return { table, effects, properties };
}

/** Mounts every type of this program at its name. @param namespace '' or a path with a slash at its end */
export async function mountAllTypes(server: TestServer, namespace: string): Promise<void> {
  for (const { kind, names, singleton, impliedOptions = {} } of PLUGINS) {
    if (kind === 'audit' || kind === 'sync' || singleton) continue;
    // Further names are aliases, unless they imply options.
    const types = Object.keys(impliedOptions).length > 0 ? Object.keys(impliedOptions) : names.slice(0, 1);
    const table = kind === 'auth' ? 'auth' : 'mounts';
    for (const type of types) await server.write(`${namespace}sys/${table}/${type}`, { type });
  }
}

/** All routes that the node serves in a namespace, from its own declarations. */
export function routesOf(server: TestServer, namespace: NamespaceRef): readonly Route[] {
  const router = server.node.services()?.router;
  assert(router !== undefined, 'the node is unsealed');
  const ofMount = ({ prefix, type }: LiveMount): readonly Route[] =>
    type.paths.flatMap((declared) => {
      const path = prefix + declared.pattern.replaceAll(/:\w+[?*+]?/g, 'x');
      assert(router.route(namespace, path)?.path?.pattern === declared.pattern, `${path} leads to its own route`);
      return (Object.keys(declared.operations) as Operation[]).map((operation) => ({
        name: `${prefix}${declared.pattern} ${operation}`,
        operation,
        path,
        declared,
      }));
    });
  // Tests mount what they need themselves below `test-`.
  const mounts = router.all(namespace).filter(({ entry }) => !entry.path.startsWith('test-'));
  return mounts.flatMap(ofMount).filter(({ declared }) => namespace.path === '' || !declared.rootNamespaceOnly);
}

/** Names of the routes of a listener outside of `/v1/`. */
export async function routesOutsideApi({ node }: TestServer): Promise<readonly string[]> {
  const { router } = (await pageApplication(node, silentLog, builtInterface)) as Express;
  const pages = router.stack.flatMap(({ route }) => route?.stack.map(({ method }) => `${route.path} ${method}`) ?? []);
  return [...pages, `${SESSION_API}:path+ any`, `${WELL_KNOWN}:path+ any`];
}

const METHODS: Readonly<Partial<Record<Operation, string>>> = {
  update: 'POST',
  patch: 'PATCH',
  delete: 'DELETE',
  head: 'HEAD',
};

/** A request for a route, without parameters. */
export function callOf({ operation, path }: Route): Call {
  const query = operation === 'list' || operation === 'scan' ? `?${operation}=true` : '';
  const headers = operation === 'patch' ? { 'content-type': 'application/merge-patch+json' } : {};
  const hasBody = operation === 'update' || operation === 'patch';
  return { method: METHODS[operation] ?? 'GET', path: path + query, headers, ...(hasBody && { body: {} }) };
}
