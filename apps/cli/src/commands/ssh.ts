import type { Command, CommandContext } from '../command.ts';
import { UsageError } from '../flags.ts';
import type { FlagSpec } from '../flags.ts';

const FLAGS: readonly FlagSpec[] = [
  { name: 'mode', kind: 'text', value: 'string', help: 'Authentication mode: "ca" or "otp".' },
  { name: 'role', kind: 'text', value: 'string', help: 'Role of the secrets engine.' },
  { name: 'no-exec', kind: 'bool', help: 'Print the credentials and do not connect.' },
  {
    name: 'mount-point',
    kind: 'text',
    completes: 'ssh-mount',
    value: 'string',
    help: 'Path of the SSH secrets engine. The default is "ssh/".',
  },
  {
    name: 'strict-host-key-checking',
    kind: 'text',
    value: 'string',
    help: 'Value for the option "StrictHostKeyChecking" of ssh. The default is "ask". This can also be specified via the COFFER_SSH_STRICT_HOST_KEY_CHECKING or VAULT_SSH_STRICT_HOST_KEY_CHECKING environment variable.',
  },
  {
    name: 'user-known-hosts-file',
    kind: 'text',
    value: 'string',
    help: 'Value for the option "UserKnownHostsFile" of ssh. This can also be specified via the COFFER_SSH_USER_KNOWN_HOSTS_FILE or VAULT_SSH_USER_KNOWN_HOSTS_FILE environment variable.',
  },
  {
    name: 'ssh-executable',
    kind: 'text',
    value: 'string',
    help: 'Path of ssh. The default is "ssh". This can also be specified via the COFFER_SSH_EXECUTABLE or VAULT_SSH_EXECUTABLE environment variable.',
  },
  {
    name: 'public-key-path',
    kind: 'text',
    value: 'string',
    help: 'Mode "ca": path of the public key to sign. The default is the file next to the private key, else the first of ~/.ssh/id_ed25519.pub, id_ecdsa.pub and id_rsa.pub.',
  },
  {
    name: 'private-key-path',
    kind: 'text',
    value: 'string',
    help: 'Mode "ca": path of the private key that matches the public key.',
  },
  {
    name: 'host-key-mount-point',
    kind: 'text',
    completes: 'ssh-mount',
    value: 'string',
    help: 'Mode "ca": path of the SSH secrets engine that signs host keys. Hosts are then trusted only by its CA. This can also be specified via the COFFER_SSH_HOST_KEY_MOUNT_POINT or VAULT_SSH_HOST_KEY_MOUNT_POINT environment variable.',
  },
  {
    name: 'host-key-hostnames',
    kind: 'text',
    value: 'string',
    help: 'Mode "ca": comma-separated hostnames for which that CA is trusted. The default is "*". This can also be specified via the COFFER_SSH_HOST_KEY_HOSTNAMES or VAULT_SSH_HOST_KEY_HOSTNAMES environment variable.',
  },
  {
    name: 'valid-principals',
    kind: 'text',
    value: 'string',
    help: 'Mode "ca": comma-separated principals for the certificate. The default is the login user.',
  },
];

const ssh: Command = {
  name: 'ssh',
  synopsis: 'Initiate an SSH session',
  usage: '[options] username@ip [ssh options]',
  help: 'Logs in to a host with credentials from an SSH secrets engine. Remaining arguments are passed to ssh unchanged.\n\nWith a signed certificate for your key:\n\n    $ vault ssh -mode=ca -role=admins ann@203.0.113.7\n\nWith a one-time password. ssh prompts for it, unless sshpass is installed:\n\n    $ vault ssh -mode=otp -role=admins ann@203.0.113.7',
  http: true,
  output: 'field',
  flags: FLAGS,
  foreignWords: true,
  arguments: { min: 1, max: Number.POSITIVE_INFINITY, text: '1-n' },
  // Loaded when it is called: other commands need nothing of it.
  async run(context: CommandContext): Promise<number> {
    const mode = (context.flags.text('mode') ?? '').toLowerCase();
    if (!context.flags.text('role'))
      throw new UsageError('No -role specified: pass the name of a role of the SSH secrets engine.');
    if (mode === '') throw new UsageError('No -mode specified: expected "ca" or "otp".');
    if (mode !== 'ca' && mode !== 'otp') throw new UsageError(`Unknown SSH mode: ${mode}. Expected "ca" or "otp".`);
    const { connectByCertificate, connectByPassword } = await import('../ssh/connect.ts');
    return mode === 'ca' ? connectByCertificate(context) : connectByPassword(context);
  },
};

export const sshCommands: readonly Command[] = [ssh];
