/** The response fields of the public surface: those that replayed requests returned, by route. */
import { surfaceOf } from './surface.mjs';

const ENVELOPE = /^(request_id|lease_id|lease_duration|renewable|mount_type|data|auth|wrap_info)$/;
/** Deeper levels are mostly keyed by the user's names. `changesOf` compares them for each request. */
const FIELD = /^body\.((?:(?:data|auth|wrap_info)\.)?\w+(?:\[\])?)$/;
const BUILT_IN = /^(sys|identity|auth\/token)\//;

/** The most specific first. */
function routesOf(surface) {
  const routes = [...surface.keys()].flatMap((subject) => /^route (.*)/.exec(subject)?.[1] ?? []);
  return routes
    .map((name) => {
      const [, mount, rest] = /^((?:auth\/)?[^/]+)\/(.*?)\/?$/.exec(name);
      const pattern = new RegExp(`/${rest.split('*').map(RegExp.escape).join('.+')}/?$`);
      return { name, mount: mount === 'secret' ? 'kv' : mount, pattern, length: rest.length };
    })
    .sort((a, b) => b.length - a.length);
}

/** @param {Map<string, string[]>} surface names the routes */
export function responseSurface(responses, surface) {
  const routes = routesOf(surface);
  const entries = responses.flatMap(({ method, path, status, fields, mountType }) => {
    const mount = BUILT_IN.exec(path)?.[1] ?? `${path.startsWith('auth/') ? 'auth/' : ''}${mountType}`;
    const route = routes.find((each) => each.mount === mount && each.pattern.test(path.split('?')[0]));
    if (status !== 200 || !route) return [];
    return Object.entries(fields).flatMap(([field, types]) => {
      const name = FIELD.exec(field)?.[1];
      if (name === undefined) return [];
      const subject = ENVELOPE.test(name) ? '*' : `${route.name} ${method.replace('PUT', 'POST')}`;
      return [[`response ${subject}`, types.filter((type) => type !== 'null').map((type) => `${name}:${type}`)]];
    });
  });
  return surfaceOf(entries);
}
