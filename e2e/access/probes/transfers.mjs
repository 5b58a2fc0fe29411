/** Copying, moving, recovering and importing a KV secret. */
import { read, remove, update } from '../client.mjs';
import { isUnrestricted, permits, via } from '../model/decide.mjs';
import { EXCEPTIONS } from '../model/exceptions.mjs';
import { CONTENT, SECRET } from '../site.mjs';
import { changes } from './observe.mjs';

/** The ordinary requests for a secret. */
function secretAt(target, mount, name) {
  const path = (area) => `${target}${mount}/${mount === 'kv-v2' ? `${area}/` : ''}${name}`;
  const write = update(path('data'), mount === 'kv-v2' ? { data: CONTENT } : CONTENT);
  return { name: `${mount}/${name}`, read: read(path('data')), write, remove: remove(path('metadata')) };
}

function transferProbe(target, mount, action) {
  const from = secretAt(target, mount, action === 'recover' ? SECRET : 'old/db');
  const to = secretAt(target, mount, 'new/db');
  const request = update(`${target}sys/secrets/${action}`, {
    [action === 'recover' ? 'path' : 'from']: from.name,
    to: to.name,
  });
  const arrives = changes(to.read, to.remove, ...(action === 'recover' ? [] : [from.remove, from.write]));
  return {
    route: `sys/secrets/${action} update`,
    variant: mount,
    isSlow: action === 'recover',
    mayFail: action === 'recover',
    request,
    ordinary: [from.read, to.write, ...(action === 'move' ? [from.remove] : [])],
    exception: [
      EXCEPTIONS.sudoTransfer,
      ({ caller, hasSudo }) =>
        hasSudo && permits(caller, request, to.write, from.remove) && isUnrestricted(via(caller, request), from.read),
    ],
    async reaches(scenario) {
      if (action !== 'recover') return arrives(scenario, request);
      const hasArrived = await arrives(scenario, { ...request, upload: scenario.site.snapshot });
      // The copy has the marked metadata, which other probes look for.
      await scenario.root.must(to.remove);
      return hasArrived;
    },
  };
}

/** @returns {import('./index.mjs').Probe[]} */
export function transferProbes({ target }) {
  const imported = secretAt(target, 'kv-v2', 'new/db');
  return [
    ...['kv-v1', 'kv-v2'].flatMap((mount) =>
      ['copy', 'move', 'recover'].map((action) => transferProbe(target, mount, action)),
    ),
    {
      route: 'kv-v2/import/:path* update',
      mayFail: true,
      request: update(`${target}kv-v2/import/new/db`, { current_version: 1, versions: { 1: { data: CONTENT } } }),
      ordinary: [imported.write, update(imported.remove.path)],
      reaches: changes(imported.read, imported.remove),
    },
  ];
}
