import type { LiveMount, Located, Router } from '@coffer/core-api';
import { secretPlace } from '../explain/secret-place.ts';
import { ROOT_ACL } from '../fixed-acls.ts';
import { samplePath } from '../trial/policy-edit.ts';
import { REVIEWED } from './review-schema.ts';
import type { ReviewedCapability } from './review-schema.ts';

/** A path to decide. A pattern is decided at a path that only its wildcards match. */
export interface Target extends Located {
  /** With its namespace and its wildcards. */
  readonly pattern: string;
  readonly capabilities: readonly ReviewedCapability[];
}

/** The other paths that change a KV version 2 secret. */
const KV_PLACES = ['metadata', 'delete', 'undelete', 'destroy'];

/** With the capabilities that mean something there. The routes below a pattern differ, so it has all. */
export function targetAt(router: Router, { namespace, path: written }: Located): Target {
  const path = samplePath(written);
  const declared = path === written ? router.route(namespace, path)?.path : undefined;
  const isServed = (capability: ReviewedCapability): boolean => {
    if (!declared || capability === 'sudo') return true;
    if (capability === 'create') return declared.exists !== undefined;
    return declared.operations[capability === 'subscribe' ? 'read' : capability] !== undefined;
  };
  return { namespace, path, pattern: namespace.path + written, capabilities: REVIEWED.filter(isServed) };
}

/** The API paths that a user means, the one with the value first. */
export function targetsOf(router: Router, sent: Located, unknown: Set<string>): readonly [Target, ...Target[]] {
  const { namespace } = sent;
  const at = (path: string): Target => targetAt(router, { namespace, path });
  const mount = router.mount(namespace, `${sent.path}/`);
  if (!mount) unknown.add('Nothing is mounted at the path. The rows show what the policies would allow.');
  if (router.route(namespace, sent.path)?.path?.unauthenticated)
    unknown.add('The path is unauthenticated: anybody can use it, whatever the rows say.');
  const name = sent.path.slice(mount?.prefix.length);
  const tree = mount?.type.secrets;
  const isFolder = tree !== undefined && /(^|\/)$/.test(name);
  if (isFolder || samplePath(name) !== name)
    unknown.add('Rules for single secrets and subfolders can be missing, such as templated ones. Ask for those paths.');
  if (!tree) return [at(sent.path)];
  const secret = isFolder ? `${name}*` : name;
  const data = secretPlace(ROOT_ACL, { namespace, path: mount.prefix + secret }, 'read', router);
  const item = (path: string): Target => {
    const { capabilities } = at(samplePath(path));
    return { ...at(path), capabilities: capabilities.filter((one) => one !== 'list' && one !== 'scan') };
  };
  const list = at(mount.prefix + (data ? tree.listPath(name) : name));
  const folder: Target[] = isFolder ? [{ ...list, capabilities: ['list', 'scan'] }] : [];
  if (!data) return [at(mount.prefix + secret), ...folder];
  return [item(data), ...KV_PLACES.map((place) => item(`${mount.prefix}${place}/${secret}`)), ...folder];
}

/** The name of the secret whose value a read of the path returns. */
export function secretName({ type, prefix }: LiveMount, path: string): string | undefined {
  const start = prefix + (type.secrets?.readPaths('')[0] ?? '');
  return path.startsWith(start) ? path.slice(start.length) : undefined;
}
