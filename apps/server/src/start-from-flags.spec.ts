import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { jest } from '@jest/globals';
import { CofferNode } from '@coffer/node';
import { StorageError } from '@coffer/storage';
import { eventually, freePort } from '@coffer/testing';
import { InProcessServer } from './in-process-server.fixture.ts';
import { Seeder } from './seed/seeder.ts';

const REQUEST = 'request "kv" { operation = "update" path = "sys/mounts/kv" data = { type = "kv" } }';

let address: string;
let folder: string;
let server: InProcessServer | undefined;
beforeEach(async () => {
  address = `127.0.0.1:${String(await freePort())}`;
  folder = mkdtempSync(join(tmpdir(), 'coffer-start-'));
});
afterEach(async () => {
  jest.restoreAllMocks();
  await server?.kill();
  server = undefined;
  rmSync(folder, { recursive: true });
});

async function start(...flags: string[]): Promise<void> {
  const dev = ['-dev', '-dev-root-token-id=root', '-dev-no-store-token', `-dev-listen-address=${address}`];
  server = await InProcessServer.run([...dev, ...flags], () => undefined);
}

const statusOf = (path: string) =>
  fetch(`http://${address}/v1/${path}`, { headers: { 'x-vault-token': 'root' } }).then(
    ({ status }) => status,
    () => 'closed',
  );

describe('a development server', () => {
  it('keeps its port closed until it is initialized', async () => {
    let early;
    const spy = jest.spyOn(CofferNode.prototype, 'initializeForDevelopment');
    spy.mockImplementation(async function (this: CofferNode, token) {
      spy.mockRestore();
      early = await statusOf('sys/health');
      return this.initializeForDevelopment(token);
    });
    await start();
    expect([early, await statusOf('secret/config')]).toEqual(['closed', 200]);
  });

  it('stays unready while its self-initialization is interrupted', async () => {
    const config = join(folder, 'initialize.hcl');
    writeFileSync(config, `initialize "mounts" {\n${REQUEST}\n}`);
    const seed = jest.spyOn(Seeder.prototype, 'seed').mockRejectedValue(new StorageError('epoch-lost', 'an election'));
    await start(`-config=${config}`);
    expect(await statusOf('sys/health')).toBe(503);
    seed.mockRestore();
    await eventually('it is ready', async () => (await statusOf('sys/health')) === 200);
    expect(await statusOf('sys/mounts/kv')).toBe(200);
  });
});
