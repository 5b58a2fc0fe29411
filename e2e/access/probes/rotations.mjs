/** KV rotations: setting one is writing its secret. The other routes obey only a denial of reading it. */
import { list, read, remove, update } from '../client.mjs';
import { permits, restrictions, via } from '../model/decide.mjs';
import { EXCEPTIONS } from '../model/exceptions.mjs';
import { ROTATED, ROTATION, newValues } from '../rotator.mjs';
import { changes, returns } from './observe.mjs';

/** As `byOwnRule`, but without the MFA and approval of the ordinary request. */
const unlessDenied = (request, ordinary) => ({
  request,
  ordinary: [ordinary],
  exception: [
    EXCEPTIONS.rotation,
    ({ caller }) => permits(caller, request) && restrictions(via(caller, request), ordinary).effect !== 'deny',
  ],
});

/** @returns {import('./index.mjs').Probe[]} */
export function rotationProbes({ target }) {
  const data = `${target}kv-v2/data/${ROTATED.name}`;
  const rotation = target + ROTATION;
  const action = (name) => update(`${target}sys/secrets/${name}/kv-v2/${ROTATED.name}`);

  /** Restores the settings, and leaves no former value. */
  async function changesRotation(scenario, request, ...preparations) {
    const { root, site } = scenario;
    const isChanged = await changes(read(rotation), ...preparations)(scenario, request);
    await root.write(rotation, site.rotator.settings);
    for (const name of ['dismiss-former', 'revoke-former']) await root.must(action(name));
    return isChanged;
  }

  // A value that a client wrote can only be dismissed, and a rotated one can be revoked.
  const preparations = {
    rotate: () => [],
    'revoke-former': () => [action('rotate'), action('rotate')],
    'dismiss-former': () => [update(data, { data: newValues() }), action('rotate')],
  };
  return [
    {
      route: 'sys/secrets/rotations list',
      ...unlessDenied(list(`${target}sys/secrets/rotations/`), read(data)),
      reaches: returns(ROTATED.name),
    },
    {
      route: 'sys/secrets/rotations/:path+ read',
      ...unlessDenied(read(rotation), read(data)),
      reaches: returns(ROTATED.key),
    },
    {
      route: 'sys/secrets/rotations/:path+ update',
      request: update(rotation, { period: '721h' }),
      ordinary: [update(data)],
      // Any parameter rule on the secret denies it.
      mayFail: true,
      reaches: changesRotation,
    },
    {
      route: 'sys/secrets/rotations/:path+ delete',
      ...unlessDenied(remove(rotation), read(data)),
      reaches: changesRotation,
    },
    ...Object.entries(preparations).map(([name, steps]) => ({
      route: `sys/secrets/${name}/:path+ update`,
      ...unlessDenied(action(name), read(data)),
      reaches: (scenario, request) => changesRotation(scenario, request, ...steps()),
    })),
  ];
}
