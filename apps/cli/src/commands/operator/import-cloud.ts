import type { Command } from '../../command.ts';
import type { FlagSpec } from '../../flags.ts';

/** `operator import` has them too, because Vault's syntax puts flags before `plan` and `apply`. */
export const cloudFlags: readonly FlagSpec[] = [
  { name: 'config', kind: 'text', value: 'string', help: 'The configuration file. The default is import.hcl.' },
  { name: 'auto-approve', kind: 'bool', help: 'Apply without asking for confirmation.' },
  { name: 'auto-create', kind: 'bool', help: 'Create missing namespaces and KV version 2 mounts.' },
  { name: 'log-level', kind: 'text', value: 'string', help: '"warn" and "error" turn off the progress lines.' },
];

const command = (mode: 'plan' | 'apply', synopsis: string, help: string): Command => ({
  name: `operator import ${mode}`,
  synopsis,
  usage: '[options]',
  help: `${help} Values are never printed. The exit code is 2 if anything conflicts or fails.\n\n    $ vault operator import -config import.hcl ${mode}`,
  http: true,
  output: 'format',
  flags: [
    ...cloudFlags,
    { name: 'yes', kind: 'bool', help: 'The same as -auto-approve.' },
    { name: 'overwrite', kind: 'bool', help: 'Write a new version of secrets that differ or are deleted in KV.' },
  ],
  arguments: { min: 0, max: 0 },
  run: async (context) => (await import('../../cloud-import/run-import.ts')).runImport(context, mode),
});

export const cloudImportCommands: readonly Command[] = [
  command(
    'plan',
    'Previews an import from cloud secret stores',
    'Compares secrets in AWS Secrets Manager, Azure Key Vault and Google Secret Manager with KV version 2, and shows what "apply" would write.',
  ),
  command(
    'apply',
    'Imports secrets from AWS, Azure or Google into KV',
    'Shows the plan, asks for confirmation, and writes the secrets to KV version 2. Equal secrets are not written again, so an interrupted import resumes when it is run again.',
  ),
];
