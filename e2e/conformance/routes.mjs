/** Finds the operation of the OpenAPI document that each step of a conversation calls. */
import { operationsOf } from '../openapi/document.mjs';

const BUILT_IN = ['sys', 'identity', 'cubbyhole', 'secret', 'auth/token'];
const trimmed = (path) => path.replace(/^\/(v1\/)?|\/+$/g, '');

/** Follows the mounts that a successful write creates or moves. `mounts` has each one's path in the document. */
function track(mounts, path, text = '') {
  const value = (name) => new RegExp(`"${name}": ?"?([^",}]*)`).exec(text)?.[1];
  if (path === 'sys/remount') mounts.set(trimmed(value('to')), mounts.get(trimmed(value('from'))));
  const [, table, name, tune] = /^sys\/(mounts|auth)\/(.+?)(\/tune)?$/.exec(path) ?? [];
  if (!table) return;
  const type = tune ? mounts.get(name) : value('plugin_name') || value('type');
  if (table === 'auth' && !tune) mounts.set(`auth/${name}`, `auth/${type}`);
  else if (/^(kv|generic)/.test(type)) mounts.set(name, type === 'kv-v2' || value('version') === '2' ? 'secret' : 'kv');
  else if (!tune) mounts.set(name, type);
}

/** The path as the document has it. Leading segments that name no mount are namespaces. */
function documentPath(mounts, path) {
  const mount = mounts.keys().find((each) => `${path}/`.startsWith(`${each}/`));
  if (mount) return mounts.get(mount) + path.slice(mount.length);
  return path.includes('/') ? documentPath(mounts, path.slice(path.indexOf('/') + 1)) : '';
}

/**
 * @param document with each type mounted under its name
 * @returns {(conversation: object) => Map<object, {method: string, path: string, template: string, operation: object}>}
 *   the routes of the steps that succeed
 */
export function routeFinder(document) {
  const templates = Object.keys(document.paths)
    .map((template) => ({ template, literals: template.slice(1).split(/\/\{\w+\}/) }))
    .sort((a, b) => b.literals.join('').length - a.literals.join('').length || a.literals.length - b.literals.length)
    .map(({ template, literals }) => ({
      template,
      pattern: new RegExp(`^${literals.map(RegExp.escape).join('(/.*|$)')}$`),
    }));
  return ({ steps }) => {
    const mounts = new Map(BUILT_IN.map((path) => [path, path]));
    const routes = new Map();
    for (const step of steps.filter(({ status, path }) => status < 300 && !/[?&]help=/.test(path))) {
      const flag = step.method === 'GET' ? /[?&](list|scan)=(true|1)/i.exec(step.path)?.[1].toUpperCase() : undefined;
      const method = flag ?? step.method.replace('PUT', 'POST');
      const path = documentPath(mounts, trimmed(step.path.split('?')[0]));
      if (method === 'POST') track(mounts, path, step.body);
      const { template } = templates.find(({ pattern }) => pattern.test(path)) ?? {};
      const operation = template && operationsOf(document.paths[template]).get(method);
      if (operation) routes.set(step, { method, path, template, operation });
    }
    return routes;
  };
}
