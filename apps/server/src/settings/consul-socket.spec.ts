import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseServerConfig } from '@coffer/config';
import { assert, silentLog, systemClock } from '@coffer/kernel';
import { ConsulAgent } from '@coffer/storage-remote';
import { consulConnection } from './consul-settings.ts';

it('reaches Consul at a Unix socket', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'coffer-consul-'));
  const socket = join(folder, 'consul.sock');
  const paths: unknown[] = [];
  const consul = createServer((request, response) => {
    paths.push(request.url);
    response.end();
  });
  await once(consul.listen(socket), 'listening');
  try {
    const { registration } = parseServerConfig(`storage "inmem" {} listener "tcp" { tls_disable = true }
      service_registration "consul" { address = "unix://${socket}" }`);
    assert(registration !== undefined, 'the stanza was read');
    const agent = new ConsulAgent(consulConnection(registration, {}), systemClock, silentLog);
    await agent.report({ id: 'sealed' } as Parameters<ConsulAgent['report']>[0], true, '');
    agent.close();
    expect(paths).toEqual(['/v1/agent/check/update/sealed']);
  } finally {
    consul.close();
    rmSync(folder, { recursive: true });
  }
});
