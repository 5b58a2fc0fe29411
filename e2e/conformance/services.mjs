import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  ServerProgram,
  accepts,
  ownFolder,
  runMariadb,
  runPostgresqlWithPasswords,
  runSlapd,
} from '../../libs/testing/dist/databases/index.js';
import { freePort, node } from '../harness/program.mjs';

/** The services that conversations need, by the names of their variables. `directory` holds `services/`. */
export const SERVICES = {
  async postgres(directory) {
    const { port, run, program } = await runPostgresqlWithPasswords();
    run(readFileSync(join(directory, 'services/postgres.sql'), 'utf8'));
    return { address: `127.0.0.1:${port}`, stop: () => program.remove() };
  },
  async ldap(directory) {
    const { port, program } = await runSlapd({ ldif: readFileSync(join(directory, 'services/ldap.ldif'), 'utf8') });
    return { address: `127.0.0.1:${port}`, stop: () => program.remove() };
  },
  async mysql(directory) {
    const { port, run, program } = await runMariadb();
    run(readFileSync(join(directory, 'services/mysql.sql'), 'utf8'));
    return { address: `127.0.0.1:${port}`, stop: () => program.remove() };
  },
  async kubeapi(directory) {
    const port = await freePort();
    const program = new ServerProgram({
      folder: ownFolder('kubeapi', undefined),
      command: [node, join(directory, 'services/kubeapi.mjs'), String(port)],
      user: undefined,
      answers: () => accepts(port),
    });
    await program.start();
    return { address: `127.0.0.1:${port}`, stop: () => program.remove() };
  },
};
