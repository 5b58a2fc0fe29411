import { createServer } from 'node:http';
import type { Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { ApiClient } from '@coffer/api-client';
import type { CommandContext } from '../../command.ts';
import { parseFlags } from '../../flags.ts';
import { operatorImportCommands } from './operator-import.ts';

const [importing] = operatorImportCommands;
const MOUNTS = Buffer.from(JSON.stringify({ entries: [{ type: 'system', uuid: 'old', path: 'sys/' }] }));

/** Gives a table of mounts at `sys/raw`, and refuses all else as a sealed server does. */
function serve(isSealed: boolean): Server {
  return createServer((request, response) => {
    const isList = request.url?.includes('list=true');
    const data = isList ? { keys: ['mounts'] } : { value: MOUNTS.toString('base64') };
    response.writeHead(isSealed ? 503 : 200, { 'content-type': 'application/json' });
    response.end(JSON.stringify(isSealed ? { errors: ['Vault is sealed'] } : { data }));
  });
}

describe('operator import', () => {
  const servers: Server[] = [];
  afterEach(() => {
    for (const server of servers.splice(0)) server.close().closeAllConnections();
  });
  const start = async (isSealed: boolean): Promise<string> => {
    const server = serve(isSealed);
    servers.push(server);
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    return `http://127.0.0.1:${String((server.address() as AddressInfo).port)}`;
  };

  it.each([
    ['Error importing', false, true],
    ['Error reading the source', true, false],
  ])('says which server fails: %s', async (text, isSourceSealed, isTargetSealed) => {
    const [source, address] = [await start(isSourceSealed), await start(isTargetSealed)];
    const settings = { address, token: 'root', skipVerify: false, timeoutMs: 10_000, retriesMax: 0 };
    const context = {
      args: [source],
      client: new ApiClient(settings),
      env: { VAULT_SOURCE_TOKEN: 'old' },
      flags: parseFlags([], []).flags,
    };
    await expect(importing?.run(context as unknown as CommandContext)).rejects.toMatchObject({
      code: 2,
      message: expect.stringMatching(new RegExp(`^${text}: [^]*Vault is sealed`)) as unknown,
    });
  });
});
