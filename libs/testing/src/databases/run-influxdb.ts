import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePort } from '../free-port.ts';
import { ServerProgram, accepts, ownFolder } from './server-program.ts';
import type { ServerTls } from './test-authority.ts';

/** An InfluxDB of our own, with the database `metrics`. */
export interface RunningInfluxdb {
  readonly program: ServerProgram;
  readonly port: number;
  /** The JSON that the server answers to a user, who is the administrator if left out. */
  ask(query: string, login?: { readonly username: string; readonly password: string }): string;
}

/** Of the server, who may do everything. */
export const INFLUXDB_ADMIN = { username: 'steward', password: 'steward-pw' } as const;

/** Starts Debian's `influxdb`. With a certificate it speaks TLS alone. */
export async function runInfluxdb(tls?: ServerTls): Promise<RunningInfluxdb> {
  const folder = ownFolder('influxdb', undefined);
  const [port, backupPort] = [await freePort(), await freePort()];
  const files = tls?.issuedFor(undefined);
  const config = join(folder, 'influxdb.conf');
  writeFileSync(
    config,
    `reporting-disabled = true
bind-address = "127.0.0.1:${String(backupPort)}"
[meta]
dir = "${folder}/meta"
[data]
dir = "${folder}/data"
wal-dir = "${folder}/wal"
[monitor]
store-enabled = false
[http]
bind-address = "127.0.0.1:${String(port)}"
auth-enabled = true
${files ? `https-enabled = true\nhttps-certificate = "${files.certFile}"\nhttps-private-key = "${files.keyFile}"` : ''}
`,
  );
  const command = ['influxd', '-config', config] as const;
  const program = new ServerProgram({ folder, command, user: undefined, answers: () => accepts(port) });
  const ask: RunningInfluxdb['ask'] = (query, { username, password } = INFLUXDB_ADMIN) => {
    const url = `${files ? 'https' : 'http'}://127.0.0.1:${String(port)}/query`;
    const words = ['-sSk', '--noproxy', '*', '-u', `${username}:${password}`, '--data-urlencode', `q=${query}`, url];
    const { status, stdout, stderr } = spawnSync('curl', words, { encoding: 'utf8' });
    if (status !== 0) throw new Error(`curl: ${stderr}`);
    return stdout;
  };
  await program.start();
  ask(`CREATE USER ${INFLUXDB_ADMIN.username} WITH PASSWORD '${INFLUXDB_ADMIN.password}' WITH ALL PRIVILEGES`);
  ask('CREATE DATABASE metrics');
  return { program, port, ask };
}
