import { spawnSync } from 'node:child_process';
import { lookup } from 'node:dns/promises';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { homedir, tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { ApiError, ConnectionError } from '@coffer/api-client';
import type { ApiResponse } from '@coffer/api-client';
import { decodeText, readFailureOf } from '@coffer/kernel';
import type { CommandContext } from '../command.ts';
import { CommandError, withErrorPrefix } from '../command-error.ts';
import { cleanPath } from '../commands/generic.ts';
import { UsageError } from '../flags.ts';
import { fromEnvironment } from '../http-flags.ts';
import { readText } from '../key-values.ts';
import { runAttached } from './run-attached.ts';
import { sshTarget } from './target.ts';
import type { SshTarget } from './target.ts';
import { inHome } from '../in-home.ts';

/** A flag, or else the environment: `-ssh-executable`, `VAULT_SSH_EXECUTABLE`. */
const setting = ({ flags, env }: CommandContext, name: string): string | undefined =>
  flags.text(name) || fromEnvironment(env, `SSH_${name.replace(/^ssh-/, '').replaceAll('-', '_').toUpperCase()}`);

const mountOf = ({ flags }: CommandContext): string => cleanPath(flags.text('mount-point') || 'ssh');

/** Where to log in, and as whom. @throws UsageError */
function targetOf({ args }: CommandContext): SshTarget & { readonly user: string } {
  const target = sshTarget(args);
  if (!target) throw new UsageError('Error parsing the ssh command: expected the name or address of a host');
  return { ...target, user: target.user ?? userInfo().username };
}

/** The engine gives passwords for addresses alone. @throws UsageError for a name without one */
async function addressOf(host: string): Promise<string> {
  try {
    return (await lookup(host, { order: 'ipv4first' })).address;
  } catch (error) {
    throw new UsageError(`Error resolving the ssh hostname: "${host}" has no address (${readFailureOf(error)})`);
  }
}

const textOf = (answer: ApiResponse | undefined, name: string, missing: string): string => {
  const value = answer?.data?.[name];
  if (typeof value !== 'string' || value === '') throw new CommandError(missing);
  return value;
};

/** @returns the exit code of ssh */
async function run(
  { flags, print, env }: CommandContext,
  program: string,
  args: readonly string[],
  further: Readonly<Record<string, string>> = {},
): Promise<number> {
  try {
    const code = await runAttached(program, args, {
      env: { ...env, ...further },
      input: !flags.bool('non-interactive'),
    });
    if (code !== 0) print.error(`failed to run ssh command: exit status ${String(code)}`);
    return code;
  } catch (error) {
    throw new CommandError(`failed to run ssh command: ${program}: ${readFailureOf(error)}`);
  }
}

const option = (name: string, value: string): readonly string[] => ['-o', `${name}=${value}`];

const KEYS = ['id_ed25519', 'id_ecdsa', 'id_rsa'];

/** A pair of keys, of which one file may be left out. @throws UsageError */
function keyPair({ flags }: CommandContext): { readonly publicKey: string; readonly privateKey: string } {
  const given = { publicKey: flags.text('public-key-path'), privateKey: flags.text('private-key-path') };
  const usual = KEYS.map((name) => join(homedir(), '.ssh', name)).find(
    (path) => existsSync(path) && existsSync(`${path}.pub`),
  );
  const privateKey = given.privateKey || (given.publicKey ? given.publicKey.replace(/\.pub$/, '') : usual);
  const publicKey = given.publicKey || (privateKey && `${privateKey}.pub`);
  if (!publicKey || !existsSync(inHome(publicKey)))
    throw new UsageError('Could not find an SSH public key. Specify with -public-key-path.');
  if (!privateKey || privateKey === publicKey || !existsSync(inHome(privateKey)))
    throw new UsageError('Could not find an SSH private key. Specify with -private-key-path.');
  return { publicKey: inHome(publicKey), privateKey: inHome(privateKey) };
}

/** What ssh lets a user do who logs in as usual. */
const EXTENSIONS = [
  'permit-X11-forwarding',
  'permit-agent-forwarding',
  'permit-port-forwarding',
  'permit-pty',
  'permit-user-rc',
];

/** Has the user's key signed, and logs in with the certificate. @returns the exit code */
export async function connectByCertificate(context: CommandContext): Promise<number> {
  const { client, flags, print, args } = context;
  const { publicKey, privateKey } = keyPair(context);
  // The name of the host is for ssh, which may know it from its own configuration.
  const { user } = targetOf(context);
  const signed = await withErrorPrefix(
    `failed to sign public key ${publicKey}`,
    client.send({
      method: 'PUT',
      path: `${mountOf(context)}/sign/${flags.text('role') ?? ''}`,
      body: {
        cert_type: 'user',
        extensions: Object.fromEntries(EXTENSIONS.map((name) => [name, ''])),
        public_key: readText(publicKey, decodeText),
        valid_principals: flags.text('valid-principals') || user,
      },
    }),
  );
  if (!signed?.data) throw new CommandError('missing signed key');
  if (flags.bool('no-exec')) return print.secret(signed);
  const certificate = textOf(signed, 'signed_key', 'signed key is empty');
  const hosts = await knownHosts(context);
  const folder = mkdtempSync(join(tmpdir(), 'coffer-ssh-session-'));
  try {
    const write = (name: string, text: string): string => {
      writeFileSync(join(folder, name), text, { mode: 0o600 });
      return join(folder, name);
    };
    const hostsFile = hosts === undefined ? setting(context, 'user-known-hosts-file') : write('known_hosts', hosts);
    const strict = hosts === undefined ? setting(context, 'strict-host-key-checking') || 'ask' : 'yes';
    return await run(context, setting(context, 'ssh-executable') || 'ssh', [
      ...['-i', privateKey, '-i', write('certificate.pub', certificate)],
      ...option('StrictHostKeyChecking', strict),
      ...(hostsFile ? option('UserKnownHostsFile', inHome(hostsFile)) : []),
      ...args,
    ]);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** The engine that signs hosts' keys as a line for ssh; undefined where hosts are known by their own keys. */
async function knownHosts(context: CommandContext): Promise<string | undefined> {
  const mount = setting(context, 'host-key-mount-point');
  if (!mount) return undefined;
  const answer = await withErrorPrefix(
    'failed to get host signing key',
    context.client.send({ method: 'GET', path: `${cleanPath(mount)}/config/ca` }),
  );
  const key = textOf(answer, 'public_key', 'host signing key is empty');
  return `@cert-authority ${setting(context, 'host-key-hostnames') || '*'} ${key.trim()}\n`;
}

const hasSshpass = (): boolean => spawnSync('sshpass', ['-V'], { stdio: 'ignore' }).error === undefined;

/** Logs in with a password that the host takes once. @returns the exit code */
export async function connectByPassword(context: CommandContext): Promise<number> {
  const { client, flags, print, args } = context;
  const { host, user, port } = targetOf(context);
  const ip = await addressOf(host);
  const answer = await withErrorPrefix(
    'failed to generate credential: failed to get credentials',
    client.send({
      method: 'PUT',
      path: `${mountOf(context)}/creds/${flags.text('role') ?? ''}`,
      body: { ip, username: user },
    }),
  );
  if (!answer?.data) throw new CommandError('failed to generate credential: vault returned empty credentials');
  if (flags.bool('no-exec')) return print.secret(answer);
  const password = textOf(answer, 'key', 'failed to generate credential: vault returned an invalid key');
  const program = setting(context, 'ssh-executable') || 'ssh';
  const hosts = setting(context, 'user-known-hosts-file');
  const words = [
    ...(hosts ? option('UserKnownHostsFile', inHome(hosts)) : []),
    ...(port === undefined ? ['-p', String(answer.data['port'] ?? 22)] : []),
    ...option('StrictHostKeyChecking', setting(context, 'strict-host-key-checking') || 'ask'),
    ...args,
  ];
  try {
    if (hasSshpass()) return await run(context, 'sshpass', ['-e', program, ...words], { SSHPASS: password });
    print.error('sshpass is not installed: enter this password when ssh asks for one.');
    print.line(`OTP for the session is: ${password}`);
    return await run(context, program, words);
  } finally {
    await revoke(context, answer.lease_id ?? '');
  }
}

/** The password may be unused still, and let somebody else in. A host has taken it where the login went well. */
async function revoke({ client, print }: CommandContext, lease: string): Promise<void> {
  try {
    await client.send({ method: 'PUT', path: 'sys/leases/revoke', body: { lease_id: lease } });
  } catch (error) {
    if (!(error instanceof ApiError || error instanceof ConnectionError)) throw error;
    print.error(
      `The password cannot be revoked, and stays valid for one login until its lease expires: ${error.message}`,
    );
  }
}
