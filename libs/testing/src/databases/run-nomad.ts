import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePort } from '../free-port.ts';
import { condaPrograms } from './conda-programs.ts';
import { ServerProgram, ownFolder } from './server-program.ts';

/** @returns undefined on a machine without `micromamba` */
export const nomadPrograms = (): string | undefined => condaPrograms('nomad', ['nomad=1.11']);

/**
 * Starts one Nomad server whose ACL system is enabled, and not yet bootstrapped. It has no client, which would probe
 * the metadata addresses of clouds.
 *
 * @throws Error where there is no program
 */
export async function runNomad(): Promise<{ readonly program: ServerProgram; readonly url: string }> {
  const programs = nomadPrograms();
  if (programs === undefined) throw new Error('Nomad is installed by micromamba, which is not in the PATH');
  const folder = ownFolder('nomad', undefined);
  const ports = { http: await freePort(), rpc: await freePort(), serf: await freePort() };
  const config = {
    data_dir: join(folder, 'data'),
    bind_addr: '127.0.0.1',
    advertise: { http: '127.0.0.1', rpc: '127.0.0.1', serf: '127.0.0.1' },
    ports,
    log_level: 'warn',
    disable_update_check: true,
    server: { enabled: true, bootstrap_expect: 1 },
    acl: { enabled: true },
    consul: { auto_advertise: false, server_auto_join: false, client_auto_join: false },
  };
  const file = join(folder, 'nomad.json');
  writeFileSync(file, JSON.stringify(config));
  const url = `http://127.0.0.1:${String(ports.http)}`;
  const program = new ServerProgram({
    folder,
    command: [join(programs, 'nomad'), 'agent', `-config=${file}`],
    user: undefined,
    answers: async () => (await (await fetch(`${url}/v1/status/leader`)).text()).includes(String(ports.rpc)),
  });
  await program.start();
  return { program, url };
}
