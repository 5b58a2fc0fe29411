import 'reflect-metadata';
import { Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { defineIntent, definePath, defineSecretType, field } from '@coffer/sdk';
import type { EngineType, PluginInfo } from '@coffer/sdk';
import { AuditDevice, AuthMethod, SecretsEngine } from './decorators.ts';
import { PluginRegistryModule } from './plugin-registry.module.ts';
import { PluginRegistry } from './plugin-registry.ts';
import type { ListedPlugin } from './plugin-registry.ts';

const ENGINE: EngineType = { help: { synopsis: 'x', description: 'x' }, paths: [], create: () => undefined };

/** A module as packages export them. */
function moduleOf(decorator: ClassDecorator, members: object = ENGINE): ReturnType<typeof Module> & never {
  @decorator
  class Provider {
    constructor() {
      Object.assign(this, members);
    }
  }
  @Module({ providers: [Provider] })
  class Provided {}
  return Provided as never;
}

const listed = (
  kind: PluginInfo['kind'],
  names: readonly string[],
  load: ListedPlugin['load'] = () => Promise.resolve(moduleOf(SecretsEngine())),
): ListedPlugin => ({ kind, names, load });

async function registryOf(...plugins: readonly ListedPlugin[]): Promise<PluginRegistry> {
  const application = await NestFactory.createApplicationContext(PluginRegistryModule.forRoot(plugins), {
    logger: false,
    abortOnError: false,
  });
  return application.get(PluginRegistry);
}

describe('PluginRegistry', () => {
  it('finds plugins by kind and any of their names, and loads each once, when it is first asked for', async () => {
    const loaded: string[] = [];
    const loading = (name: string, decorator: ClassDecorator) => (): Promise<never> => {
      loaded.push(name);
      return Promise.resolve(moduleOf(decorator));
    };
    const plugins = await registryOf(
      listed('secret', ['kv', 'kv-v2'], loading('kv', SecretsEngine())),
      listed('auth', ['kv'], loading('cert', AuthMethod())),
      listed('audit', ['kv'], loading('file', AuditDevice())),
    );
    expect(plugins.info('secret', 'kv-v2')?.names).toEqual(['kv', 'kv-v2']);
    expect(plugins.list('secret').map(({ names }) => names)).toEqual([['kv', 'kv-v2']]);
    expect(loaded).toEqual([]);
    const [first, second] = await Promise.all([plugins.engine('secret', 'kv'), plugins.engine('secret', 'kv-v2')]);
    expect(first).toMatchObject(ENGINE);
    expect(second).toBe(first);
    // There at once from now on.
    expect(plugins.engine('secret', 'kv')).toBe(first);
    expect(loaded).toEqual(['kv']);
    expect(await plugins.engine('auth', 'kv')).not.toBe(first);
    expect(await plugins.auditDevice('kv')).toBeDefined();
    expect(loaded).toEqual(['kv', 'cert', 'file']);
    for (const name of ['KV', 'constructor', '__proto__', ''])
      expect([plugins.info('secret', name), plugins.engine('secret', name), plugins.auditDevice(name)]).toEqual([
        undefined,
        undefined,
        undefined,
      ]);
  });

  it('lets the event loop run between plugins that are loaded at once', async () => {
    const order: string[] = [];
    const loading = (name: string) => () => {
      order.push(name);
      setImmediate(() => order.push('loop'));
      return Promise.resolve(moduleOf(SecretsEngine()));
    };
    const names = ['a', 'b', 'c'];
    const plugins = await registryOf(...names.map((name) => listed('secret', [name], loading(name))));
    await Promise.all(names.map(async (name) => plugins.engine('secret', name)));
    expect(order.slice(0, 5)).toEqual(['a', 'loop', 'b', 'loop', 'c']);
  });

  it('tells of code that cannot be loaded, and tries again when it is asked again', async () => {
    let isThere = false;
    const plugins = await registryOf(
      listed('secret', ['a'], () =>
        isThere ? Promise.resolve(moduleOf(SecretsEngine())) : Promise.reject(new Error('no such package')),
      ),
    );
    await expect(plugins.engine('secret', 'a')).rejects.toThrow('no such package');
    isThere = true;
    expect(await plugins.engine('secret', 'a')).toMatchObject(ENGINE);
  });

  it('refuses a name that is taken, of the same kind alone', async () => {
    for (const first of ['secret', 'auth', 'audit'] as const) {
      for (const second of ['secret', 'auth', 'audit'] as const) {
        const both = registryOf(listed(first, ['a']), listed(second, ['b', 'a']));
        if (first === second) await expect(both).rejects.toThrow('is free: a');
        else await expect(both).resolves.toBeDefined();
      }
    }
    await expect(registryOf(listed('secret', []))).rejects.toThrow('has a name');
  });

  it('refuses modules that provide nothing of the kind', async () => {
    const plugins = await registryOf(listed('auth', ['a']));
    await expect(plugins.engine('auth', 'a')).rejects.toThrow('provides one of that kind');
  });

  it('refuses engines without help, and two paths, secret types or intents of one name', async () => {
    const path = (name: string) =>
      definePath(`roles/:${name}`, {
        fields: { [name]: field.name('Name.') },
        help: { synopsis: 'x' },
        read: { summary: 'x', handler: () => undefined },
      });
    const secret = defineSecretType('user', { revoke: () => undefined });
    const intent = defineIntent('user', { undo: () => undefined });
    const loaded = async (more: Partial<EngineType>) => {
      const module = moduleOf(SecretsEngine(), { ...ENGINE, ...more });
      return (await registryOf(listed('secret', ['a'], () => Promise.resolve(module)))).engine('secret', 'a');
    };
    await expect(loaded({ help: { synopsis: '', description: 'x' } })).rejects.toThrow('has a help text');
    await expect(loaded({ paths: [path('one'), path('two')] })).rejects.toThrow();
    for (const more of [{ secretTypes: [secret, secret] }, { intentTypes: [intent, intent] }])
      await expect(loaded(more)).rejects.toThrow('names each secret type');
    expect(await loaded({ secretTypes: [secret], intentTypes: [intent] })).toBeDefined();
  });

  it('refuses a condition that is only described, or only detected', async () => {
    const info = { code: 'stale', severity: 'warning', effect: 'x', remedy: 'x', runbook: 'x' } as const;
    const loaded = async (described: Partial<PluginInfo>, detected: Partial<EngineType>) => {
      const module = moduleOf(SecretsEngine(), { ...ENGINE, ...detected });
      const plugins = await registryOf({ ...listed('secret', ['a'], () => Promise.resolve(module)), ...described });
      return plugins.engine('secret', 'a');
    };
    const described = { conditions: [info] };
    const detected = { conditions: [{ info, detect: () => Promise.resolve([]) }] };
    await expect(loaded(described, {})).rejects.toThrow('is listed with the conditions that it detects');
    await expect(loaded({}, detected)).rejects.toThrow('is listed with the conditions that it detects');
    expect(await loaded(described, detected)).toBeDefined();
  });
});
