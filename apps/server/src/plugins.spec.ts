import 'reflect-metadata';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { NestFactory } from '@nestjs/core';
import { DRIVERS } from '@coffer/engine-database';
import { PluginRegistry, PluginRegistryModule } from '@coffer/sdk-nest';
import { PLUGINS } from './plugins.ts';

const application = await NestFactory.createApplicationContext(PluginRegistryModule.forRoot(PLUGINS), {
  logger: false,
});
const registry = application.get(PluginRegistry);
afterAll(() => application.close());

const workspace = join(import.meta.dirname, '../../..');

describe('the list of plugins', () => {
  it('has audit devices that open', async () => {
    const devices = registry.list('audit').map(({ names }) => registry.auditDevice(names[0] ?? ''));
    const opening = expect.objectContaining({ open: expect.any(Function) as unknown }) as unknown;
    expect(await Promise.all(devices)).toEqual([opening, opening, opening]);
  });

  it('names the kinds of databases that there are', () => {
    const names = DRIVERS.map(({ pluginName }) => pluginName).sort();
    expect([...(registry.info('secret', 'database')?.databases ?? [])].sort()).toEqual(names);
  });

  it('has what is mounted by itself', () => {
    expect(registry.info('secret', 'cubbyhole')?.singleton).toBeDefined();
  });

  it.each(['secret', 'auth'] as const)('loads the type of each %s plugin by each of its names', async (kind) => {
    for (const { names } of registry.list(kind))
      for (const name of names) expect([name, await registry.engine(kind, name)]).toEqual([name, expect.anything()]);
  });

  // The contract takes a minute for all of them, so that it runs once, where what a request needs is prepared.
  it.each(globSync('libs/plugins/{auth,secrets}/*/', { cwd: workspace }))(
    'has %s, whose spec keeps the contract',
    (folder) => {
      const specs = globSync(join(workspace, folder, 'src/**/*.spec.ts')).map((path) => readFileSync(path, 'utf8'));
      expect(specs.filter((text) => /^ *describeEngine\(/m.test(text))).not.toEqual([]);
    },
  );
});
