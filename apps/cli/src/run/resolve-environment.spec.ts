import { setImmediate } from 'node:timers/promises';
import { ApiError, ConnectionError } from '@coffer/api-client';
import type { ApiClient, ApiRequest, ClientSettings } from '@coffer/api-client';
import { NoSecret } from './environment-path.ts';
import { resolveEnvironment } from './resolve-environment.ts';
import { SecretCache } from './secret-cache.ts';

const NAMES = Array.from({ length: 40 }, (_, number) => `s${String(number + 10)}`);

/** Reads the folder `kv/shop/app` from a server whose responses overtake each other. */
function readFolder(settings: Partial<ClientSettings> = {}, failure?: { name: string; error: Error }) {
  const seen = { mountLookups: 0, reads: [] as string[], inFlight: 0, inFlightMax: 0 };
  const send = async ({ path, query }: ApiRequest): Promise<object> => {
    if (path.startsWith('sys/')) {
      seen.mountLookups++;
      return { data: { path: 'kv/', type: 'kv' } };
    }
    if (query?.list) return { data: { keys: NAMES } };
    const name = path.slice('kv/shop/app/'.length);
    if (name === '') throw new NoSecret('missing', 'it is only a folder');
    seen.reads.push(name);
    seen.inFlightMax = Math.max(seen.inFlightMax, ++seen.inFlight);
    for (let turn = 0; turn < 4 - (NAMES.indexOf(name) % 4); turn++) await setImmediate();
    seen.inFlight--;
    if (name === failure?.name) throw failure.error;
    return { data: { [name]: name } };
  };
  const client = { settings, send } as unknown as ApiClient;
  const sources = { paths: ['kv/shop/app'], variables: [], resolvesReferences: true, allowed: [] };
  const resolver = resolveEnvironment(sources, new SecretCache({ client, probe: client }), () => undefined);
  return { seen, keys: resolver.then(({ owners }) => [...owners.keys()]) };
}

describe('the secrets of a folder', () => {
  it('are read concurrently, each once and without a mount lookup, and keep their order', async () => {
    const { seen, keys } = readFolder();
    expect(await keys).toEqual(NAMES);
    expect(seen).toEqual({ mountLookups: 2, reads: NAMES, inFlight: 0, inFlightMax: 8 });
  });

  it('are read one at a time with an MFA code', async () => {
    const { seen, keys } = readFolder({ mfa: ['totp:123456'] });
    expect(await keys).toEqual(NAMES);
    expect(seen.inFlightMax).toBe(1);
  });

  it('lack one that is missing, but not one whose mount is gone', async () => {
    const notFound = (errors: string[]) => ({
      name: 's20',
      error: new ApiError({ method: 'GET', url: 'kv/shop/app/s20', status: 404 }, errors, { errors }),
    });
    expect(await readFolder({}, notFound([])).keys).toEqual(NAMES.filter((name) => name !== 's20'));
    await expect(readFolder({}, notFound(['no handler for route'])).keys).rejects.toThrow('no handler for route');
  });

  it.each([
    ['s10', 1],
    ['s20', 30],
  ])('are not returned if the read of %s fails, which ends the reads', async (name, readsMax) => {
    const { seen, keys } = readFolder({}, { name, error: new ConnectionError('no response') });
    await expect(keys).rejects.toThrow('no response');
    expect(seen.inFlight).toBe(0);
    expect(seen.reads.length).toBeLessThanOrEqual(readsMax);
  });
});
