import type { LiveMount, Located, Router } from '@coffer/core-api';
import { ROOT_ACL, samplePath } from '@coffer/core-policies/analysis';
import { secretPlace } from '../explain/secret-place.ts';
import { REVIEWED } from './review-schema.ts';
import type { ReviewedCapability } from './review-schema.ts';

/** A path to decide. A pattern is decided at a path that only its wildcards match. */
export interface Target extends Located {
  /** With its namespace and its wildcards. */
  readonly pattern: string;
  readonly capabilities: readonly ReviewedCapability[];
  /** It stands for the values of all secrets below the one that was named. */
  readonly isFolderOfSecret?: boolean;
}

type Targets = readonly [Target, ...Target[]];

const INCOMPLETE_FOLDER =
  "In a folder, the report lacks the secrets' synced copies, and can lack rules for single secrets and subfolders, such as templated ones. Ask for those paths.";

const isFolder = (name: string): boolean => name === '' || name.endsWith('/');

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

/** The API paths of a secret, or of a folder if the name is empty or ends with a slash. The values come first. */
function targetsInStore(router: Router, { namespace }: Located, mount: LiveMount, name: string): Targets {
  const at = (path: string): Target => targetAt(router, { namespace, path });
  const secret = isFolder(name) ? `${name}*` : name;
  const data = secretPlace(ROOT_ACL, { namespace, path: mount.prefix + secret }, 'read', router);
  const item = (path: string): Target => {
    const { capabilities } = at(samplePath(path));
    return { ...at(path), capabilities: capabilities.filter((one) => one !== 'list' && one !== 'scan') };
  };
  const listPath = (data && mount.type.secrets?.listPath(name)) ?? name;
  const list: Target[] = isFolder(name) ? [{ ...at(mount.prefix + listPath), capabilities: ['list', 'scan'] }] : [];
  if (!data) return [at(mount.prefix + secret), ...list];
  return [item(data), ...KV_PLACES.map((place) => item(`${mount.prefix}${place}/${secret}`)), ...list];
}

/**
 * The API paths that a user means, the one with the value first. As for `run` and for projects, the name of a secret
 * also means the folder of that name.
 */
export function targetsOf(router: Router, sent: Located, unknown: Set<string>): Targets {
  const { namespace } = sent;
  const mount = router.mount(namespace, `${sent.path}/`);
  if (!mount) unknown.add('Nothing is mounted at the path. The rows show what the policies would allow.');
  if (router.route(namespace, sent.path)?.path?.unauthenticated)
    unknown.add('The path is unauthenticated: anybody can use it, whatever the rows say.');
  const name = sent.path.slice(mount?.prefix.length);
  if (samplePath(name) !== name) unknown.add(INCOMPLETE_FOLDER);
  if (!mount?.type.secrets) return [targetAt(router, sent)];

  const named = targetsInStore(router, sent, mount, name);
  const isSecretName =
    named[0].pattern === namespace.path + mount.prefix + (mount.type.secrets.readPaths(name)[0] ?? '');
  if (isFolder(name) || isSecretName) unknown.add(INCOMPLETE_FOLDER);
  if (isFolder(name) || !isSecretName || name.endsWith('*')) return named;
  const [values, ...related] = targetsInStore(router, sent, mount, `${name}/`);
  return [...named, { ...values, isFolderOfSecret: true }, ...related];
}

/** The name of the secret whose value a read of the path returns. */
export function secretName({ type, prefix }: LiveMount, path: string): string | undefined {
  const start = prefix + (type.secrets?.readPaths('')[0] ?? '');
  return path.startsWith(start) ? path.slice(start.length) : undefined;
}
