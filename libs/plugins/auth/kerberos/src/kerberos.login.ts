import { execFile } from 'node:child_process';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { systemClock } from '@coffer/kernel';
import { LoginError } from '@coffer/login-method';
import type { LoginMethod, LoginSession } from '@coffer/login-method';
import { readCredentials } from './credential-cache.ts';
import { negotiateHeader } from './write-request.ts';

type Session = Pick<LoginSession, 'config' | 'env' | 'signal'>;

export const kerberosLogin: LoginMethod = {
  defaultPath: 'kerberos',
  help: `Usage: {program} login -method=kerberos [CONFIG K=V...]

  The kerberos auth method authenticates with a Kerberos ticket, from the
  credential cache or from a keytab. It runs kinit and kvno of MIT Kerberos:

      $ {program} login -method=kerberos service=HTTP/coffer.example.com

Configuration:

  service=<string>
      Service principal name of the server.

  keytab_path=<string>
      Path of a keytab to authenticate with. Requires username and realm.

  username=<string>
      Principal name of the keytab entry to use.

  realm=<string>
      The realm of that user.

  krb5conf_path=<string>
      Path of krb5.conf (default: the system-wide file).`,
  async login(session) {
    const { path, send } = session;
    const authorization = await authorizationOf(session);
    return send({ method: 'PUT', path: `auth/${path}/login`, body: { authorization } });
  },
};

/** @throws LoginError */
async function authorizationOf(session: Session): Promise<string> {
  const service = textOf(session, 'service');
  if (service === '') throw new LoginError('"service" is required');
  const folder = await mkdtemp(join(tmpdir(), 'coffer-kerberos-'));
  try {
    const own = textOf(session, 'keytab_path') === '' ? [] : ['-c', await logInByKeytab(session, folder)];
    const tickets = join(folder, 'tickets');
    await run(session, 'kvno', ['-q', ...own, '--out-cache', `FILE:${tickets}`, service]);
    const credential = readCredentials(await readFile(tickets)).find((found) => found.service.parts[0] !== 'krbtgt');
    if (!credential) throw new LoginError(`there is no ticket for ${service}`);
    const nowMs = systemClock.nowMs();
    return negotiateHeader(credential, nowMs, (nowMs % 1000) * 1000);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

/** @returns the cache with the ticket */
async function logInByKeytab(session: Session, folder: string): Promise<string> {
  const [username, realm] = [textOf(session, 'username'), textOf(session, 'realm')];
  if (username === '') throw new LoginError('"username" is required');
  if (realm === '') throw new LoginError('"realm" is required');
  const cache = `FILE:${join(folder, 'own')}`;
  await run(session, 'kinit', ['-k', '-t', textOf(session, 'keytab_path'), '-c', cache, `${username}@${realm}`]);
  return cache;
}

const textOf = ({ config }: Session, name: string): string => {
  const value = config[name];
  return typeof value === 'string' ? value : '';
};

/** @throws LoginError with what the program said */
async function run(session: Session, program: string, args: readonly string[]): Promise<void> {
  const { env, signal } = session;
  const settings = textOf(session, 'krb5conf_path');
  try {
    await promisify(execFile)(program, args, {
      signal,
      env: { ...env, ...(settings === '' ? {} : { KRB5_CONFIG: settings }) },
    });
  } catch (error) {
    const { code, stderr, message } = error as { code?: unknown; stderr?: string; message: string };
    if (code === 'ENOENT') throw new LoginError(`${program} was not found: install the MIT Kerberos client tools`);
    throw new LoginError(stderr?.trim() || message);
  }
}
