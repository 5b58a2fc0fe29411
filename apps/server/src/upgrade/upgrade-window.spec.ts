import { jest } from '@jest/globals';
import { DATA_FORMAT_RECORD, encodeDataFormat, encodeJson, parseFrozen } from '@coffer/core-records';
import { Secret } from '@coffer/kernel';
import { MIGRATIONS } from '@coffer/node';
import { MIN_FORMAT } from '@coffer/node/version';
import { PluginRegistry } from '@coffer/sdk-nest';
import { InmemBackend } from '@coffer/storage';
import { InProcessServer } from '../in-process-server.fixture.ts';
import type { ServerSettings } from '../settings/settings.ts';
import { wholeNode } from '../whole-node.fixture.ts';

const COUNT = 'core/cluster/migrations';
const COMPATIBILITY = 'core/cluster/compatibility';
const LEGACY = { previousRelease: 'legacy' };

const cleanups: (() => Promise<void>)[] = [];
afterEach(async () => {
  jest.restoreAllMocks();
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

async function until(isDone: () => boolean | Promise<boolean>): Promise<void> {
  while (!(await isDone())) await new Promise((resolve) => setTimeout(resolve, 10));
}

/** Returns the storage of a sealed cluster, as a release without migrations leaves it. */
async function storedData(format: number, compatibility?: object) {
  const backend = new InmemBackend();
  const { node, handle, close, rootToken, unsealKey } = await wholeNode(backend, 1 << 22);
  cleanups.push(close);
  const write = async (path: string, data = {}) =>
    handle(await node.namespaces.resolve('', path), rootToken, 'update', data);
  await write('sys/namespaces/team');
  await write('team/sys/mounts/pki', { type: 'pki' });
  await node.asRoot(({ transactor }) =>
    transactor.run((tx) => {
      tx.delete(COUNT);
      tx.put(DATA_FORMAT_RECORD, encodeDataFormat(format));
      if (compatibility) tx.put(COMPATIBILITY, encodeJson(compatibility));
    }),
  );
  await node.seal();

  async function open(settings: Partial<ServerSettings> = {}) {
    const server = await InProcessServer.start({ storage: { kind: 'inmem', backend }, ...settings });
    cleanups.push(() => server.close());
    const read = (key: string) => server.node.asRoot(async ({ barrier }) => barrier.getParsed(key, parseFrozen));
    const pki = await server.application.get(PluginRegistry).engine('secret', 'pki');
    const crlMigration = pki?.migrations?.['merge-split-crls'];
    if (!crlMigration) throw new Error('PKI lacks its migration');
    return {
      crlMigration,
      node: server.node,
      unseal: () => server.node.unseal(new Secret(Buffer.from(unsealKey, 'base64')), 'spec', false),
      state: async () => ({
        ...((await read(DATA_FORMAT_RECORD)) as object),
        ...((await read(COUNT)) as object | undefined),
        serves: !server.node.starting() && server.node.ha().role === 'active',
      }),
    };
  }
  return { backend, open };
}

const MIGRATED = { format: MIN_FORMAT, completed: MIGRATIONS.length, serves: true };

describe('old data', () => {
  it('is migrated once, also in the mounts of a namespace, before the unseal returns', async () => {
    const { open } = await storedData(MIN_FORMAT - 1);
    const { node, unseal, state, crlMigration } = await open();
    const run = jest.spyOn(crlMigration, 'run');
    await unseal();
    expect(await state()).toEqual(MIGRATED);
    await node.seal();
    await unseal();
    expect(run).toHaveBeenCalledTimes(1);
  });

  it('is not served while a required migration fails, which is tried again', async () => {
    const { open } = await storedData(MIN_FORMAT - 1);
    const [required] = MIGRATIONS.filter(({ isRequired }) => isRequired);
    const run = required && jest.spyOn(required, 'run').mockRejectedValue(new Error('disk full'));
    const { node, unseal, state } = await open();
    await unseal();
    expect(await state()).toEqual({ format: MIN_FORMAT - 1, serves: false });
    expect(node.unservedReason()).toContain('not served until it is migrated');
    run?.mockRestore();
    await until(() => node.ha().role === 'active');
    expect(await state()).toEqual(MIGRATED);
  });

  it('is served despite a broken mount, whose migration stays pending', async () => {
    const { open } = await storedData(MIN_FORMAT - 1);
    const { node, unseal, state, crlMigration } = await open();
    jest.spyOn(crlMigration, 'run').mockRejectedValueOnce(new Error('the key is missing'));
    await unseal();
    expect(await state()).toEqual({ ...MIGRATED, completed: 1 });
    await node.seal();
    await unseal();
    await until(async () => JSON.stringify(await state()) === JSON.stringify(MIGRATED));
  });
});

describe('a node stays sealed, and writes nothing', () => {
  const NONE = 'compatibility = "none"';
  it.each<[string, number, object | undefined, Partial<ServerSettings>, string]>([
    ['old data that is held', MIN_FORMAT - 1, undefined, { holdsFormat: true }, 'hold_data_format is set'],
    ['the setting "0.3"', MIN_FORMAT, undefined, { compatibility: '0.3' }, NONE],
    ['format 3 without a record', 3, undefined, {}, NONE],
    ['detected rules of 0.3', MIN_FORMAT, LEGACY, {}, NONE],
    ['a stored setting "0.3"', MIN_FORMAT, { previousRelease: 'current', setting: { value: '0.3' } }, {}, NONE],
  ])('for %s', async (_, format, record, settings, remedy) => {
    const { backend, open } = await storedData(format, record);
    const { node, unseal } = await open(settings);
    const write = jest.spyOn(backend, 'write');
    await expect(unseal()).rejects.toThrow(remedy);
    expect((await node.sealStatus()).sealed).toBe(true);
    expect(write).not.toHaveBeenCalled();
  });
});

describe('data with the rules of 0.3', () => {
  it.each([
    [3, undefined],
    [MIN_FORMAT, LEGACY],
  ])('opens with "none", and afterwards without it (format %i)', async (format, record) => {
    const { open } = await storedData(format, record);
    const consenting = await open({ compatibility: 'none' });
    await consenting.unseal();
    await consenting.node.seal();
    const { unseal, state } = await open();
    await unseal();
    expect(await state()).toMatchObject({ format: MIN_FORMAT, serves: true });
  });

  it('seals a node when another one stores that setting', async () => {
    const { node, unseal } = await (await storedData(MIN_FORMAT)).open();
    await unseal();
    await node.asRoot(({ transactor }) => transactor.run((tx) => tx.put(COMPATIBILITY, encodeJson(LEGACY))));
    await until(() => node.services() === undefined);
    await expect(unseal()).rejects.toThrow('rules of Coffer 0.3');
  });

  it('is not created', async () => {
    const server = await InProcessServer.start({ compatibility: '0.3' });
    cleanups.push(() => server.close());
    await expect(server.node.initializeForDevelopment('root')).rejects.toThrow('rules of Coffer 0.3');
    expect(await server.node.initialized()).toBe(false);
  });
});
