import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePort } from '../free-port.ts';
import { ServerProgram, accepts, ownFolder } from './server-program.ts';

/** A real forward proxy. */
export interface RunningProxy {
  readonly program: ServerProgram;
  /** For `HTTPS_PROXY`, with the credentials if it has any. */
  readonly url: string;
  /** What it was asked so far: `CONNECT host:443`, `GET http://host/path`. */
  requests(): readonly string[];
}

export interface ProxyOptions {
  /** Names that only the proxy resolves, all to 127.0.0.1. It resolves no others. */
  readonly hosts?: readonly string[];
  /** Demanded of clients. Letters, digits, `-`, `.` and `_`. */
  readonly credentials?: { readonly username: string; readonly password: string };
}

/** Starts Debian's `tinyproxy-bin`, with `libnss-wrapper` for its hosts file. End it with `program.remove()`. */
export async function runProxy({ hosts = [], credentials }: ProxyOptions = {}): Promise<RunningProxy> {
  const folder = ownFolder('proxy', undefined);
  const port = await freePort();
  const [settingsFile, hostsFile, logFile] = ['tinyproxy.conf', 'hosts', 'requests.log'].map((name) =>
    join(folder, name),
  ) as [string, string, string];
  const settings = [
    `Port ${String(port)}`,
    'Listen 127.0.0.1',
    'Timeout 60',
    'LogLevel Connect',
    `LogFile "${logFile}"`,
  ];
  if (credentials) settings.push(`BasicAuth ${credentials.username} ${credentials.password}`);
  writeFileSync(settingsFile, `${settings.join('\n')}\n`);
  writeFileSync(hostsFile, ['localhost', ...hosts].map((host) => `127.0.0.1 ${host}\n`).join(''));
  const environment = ['LD_PRELOAD=libnss_wrapper.so', `NSS_WRAPPER_HOSTS=${hostsFile}`];
  const program = new ServerProgram({
    folder,
    command: ['/usr/bin/env', ...environment, '/usr/bin/tinyproxy', '-d', '-c', settingsFile],
    user: undefined,
    answers: () => accepts(port),
  });
  await program.start();
  const login = credentials ? `${credentials.username}:${credentials.password}@` : '';
  return {
    program,
    url: `http://${login}127.0.0.1:${String(port)}`,
    requests: () =>
      [...readFileSync(logFile, 'utf8').matchAll(/Request \(file descriptor \d+\): (\S+ \S+)/g)].map(
        ([, request = '']) => request,
      ),
  };
}
