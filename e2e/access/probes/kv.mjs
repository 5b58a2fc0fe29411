/** The ordinary routes of KV. */
import { list, read, remove, update } from '../client.mjs';
import { CONTENT, MARKERS, SECRET } from '../site.mjs';
import { bySecondPath, changes, returns } from './observe.mjs';
import { otherRequestsOf } from '../model/other-paths.mjs';

/** @returns {import('./index.mjs').Probe[]} */
export function kvProbes({ target }) {
  const v1 = `${target}kv-v1/dev/db`;
  const v2 = (area, name = 'dev/db') => `${target}kv-v2/${area}/${name}`;
  const patch = (path, data) => ({ operation: 'patch', path, data });
  const fresh = [remove(v2('metadata')), update(v2('data'), { data: CONTENT })];
  const changesV1 = changes(read(v1), update(v1, CONTENT));
  const changesV2 = changes(read(v2('metadata')), ...fresh);
  const direct = [
    [read(`${target}kv-v1/${SECRET}`), returns(MARKERS.value)],
    [list(`${target}kv-v1/hr/`), returns(MARKERS.name)],
    [update(v1, { p: 'x' }), changesV1],
    [remove(v1), changesV1],
    [read(v2('data', SECRET)), returns(MARKERS.value)],
    [read(v2('metadata', SECRET)), returns(MARKERS.metadata)],
    [list(v2('metadata', 'hr/')), returns(MARKERS.name)],
    ...[update, patch].map((write) => [write(v2('data'), { data: { p: 'x' } }), changesV2]),
    ...[update, patch].map((write) => [write(v2('metadata'), { max_versions: 3 }), changesV2]),
    ...['data', 'metadata'].map((area) => [remove(v2(area)), changesV2]),
    ...['delete', 'destroy'].map((area) => [update(v2(area), { versions: [1] }), changesV2]),
    [update(v2('undelete'), { versions: [1] }), changes(read(v2('metadata')), ...fresh, remove(v2('data')))],
  ];
  return [
    ...direct.map(([request, reaches]) => {
      const route = `${/kv-v1|kv-v2\/\w+/.exec(request.path)[0]}/:path* ${request.operation}`;
      const others = otherRequestsOf(request).map((other) => other.request);
      return { route, ...(others.length > 0 ? bySecondPath(request, ...others) : { request, ordinary: [] }), reaches };
    }),
    {
      route: 'kv-v2/subkeys/:path* read',
      ...bySecondPath(read(v2('subkeys', SECRET)), read(v2('data', SECRET))),
      reaches: returns(MARKERS.key),
    },
  ];
}
