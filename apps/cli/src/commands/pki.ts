import type { Command, CommandContext } from '../command.ts';
import { UsageError } from '../flags.ts';
import type { FlagSpec } from '../flags.ts';

// All of these load what reads certificates when they are called: other commands need nothing of it.

const many = Number.POSITIVE_INFINITY;

const yesByDefault = (name: string, help: string): FlagSpec => ({
  name,
  kind: 'bool',
  help: `${help} The default is true.`,
});

const newIssuerFlags: readonly FlagSpec[] = [
  {
    name: 'type',
    kind: 'text',
    value: 'string',
    help: 'Key type: "internal" (the default) generates a key that stays in the mount; also "existing" or "kms".',
  },
  { name: 'issuer_name', kind: 'text', value: 'string', help: 'Name of the new issuer.' },
];

const issue: Command = {
  name: 'pki issue',
  synopsis: 'Create an intermediate CA signed by a parent issuer',
  usage: 'PARENT CHILD_MOUNT options',
  help: 'Generates a key and a CSR in CHILD_MOUNT, signs the CSR with PARENT, and imports the certificate. The options are the parameters of intermediate/generate and sign-intermediate.\n\n    $ vault pki issue -issuer_name=web pki_root/issuer/default pki_web common_name="Web CA" ttl=43800h',
  http: true,
  output: 'format',
  flags: newIssuerFlags,
  completes: ['api-path', 'pki-mount'],
  arguments: { min: 3, max: many, text: 'an issuer, a mount, and data as key=value' },
  run: async (context) => (await import('../pki/issue.ts')).issue(context),
};

const reissue: Command = {
  name: 'pki reissue',
  synopsis: 'Create an intermediate CA from an existing one as a template',
  usage: 'PARENT TEMPLATE CHILD_MOUNT options',
  help: 'Like "pki issue", but takes the names, TTL and key type from the certificate TEMPLATE. Options override them.\n\n    $ vault pki reissue pki_root/issuer/default pki_web/issuer/web pki_web ttl=43800h',
  http: true,
  output: 'format',
  flags: newIssuerFlags,
  completes: ['api-path', 'api-path', 'pki-mount'],
  arguments: { min: 3, max: many, text: 'an issuer, a template and a mount' },
  run: async (context) => (await import('../pki/issue.ts')).reissue(context),
};

const verifySign: Command = {
  name: 'pki verify-sign',
  synopsis: 'Check whether one certificate has signed another',
  usage: 'POSSIBLE-ISSUER POSSIBLE-ISSUED',
  help: 'Compares two certificates of PKI mounts:\n\n  - signature_match: the key of the first has signed the second\n  - subject_match: the second names the first as its issuer\n  - key_id_match: the authority key ID of the second matches the first\n  - path_match: the first is in the chain that the mount keeps for the second\n  - trust_match: the second verifies with the first as a trust anchor\n\n    $ vault pki verify-sign pki_root/issuer/default pki_web/issuer/web',
  http: true,
  output: 'format',
  completes: 'api-path',
  arguments: { min: 2, max: 2 },
  run: async (context) => (await import('../pki/compare-issuers.ts')).verifySign(context),
};

const listIntermediates: Command = {
  name: 'pki list-intermediates',
  synopsis: 'List the issuers that a parent issuer has signed',
  usage: 'PARENT [CHILD] [CHILD] [CHILD] ...',
  help: 'Compares PARENT with each CHILD, which is an issuer or a PKI mount; with all PKI mounts if there is none.\n\n    $ vault pki list-intermediates pki_root/issuer/default',
  http: true,
  output: 'format',
  flags: [
    yesByDefault('subject_match', 'The child must name the parent as its issuer.'),
    yesByDefault('key_id_match', "The child's authority key ID must match the parent's key."),
    { name: 'path_match', kind: 'bool', help: 'The parent must be in the chain that the mount keeps for the child.' },
    yesByDefault('direct_sign', "The parent's key must have signed the child."),
    yesByDefault('indirect_sign', 'The child must verify with the parent as a trust anchor.'),
    { name: 'use_names', kind: 'bool', help: 'Print issuer names instead of IDs.' },
  ],
  completes: 'api-path',
  arguments: { min: 1, max: many, text: 'a parent' },
  run: async (context) => (await import('../pki/compare-issuers.ts')).listIntermediates(context),
};

const expiring: Command = {
  name: 'pki expiring',
  synopsis: 'Show which certificates expire next',
  usage: '[options] [MOUNT...]',
  help: 'Prints a calendar with a * on each day when a certificate expires, and lists those certificates. Of several certificates for the same names, only the latest counts. Without a MOUNT it checks all PKI mounts that the token may see.\n\n    $ vault pki expiring -within=30d',
  http: true,
  output: 'format',
  flags: [{ name: 'within', kind: 'text', value: 'duration', help: 'How far to look ahead. The default is 90d.' }],
  completes: 'pki-mount',
  arguments: { min: 0, max: many },
  run: async (context) => (await import('../pki/expiring.ts')).expiring(context),
};

const healthCheck: Command = {
  name: 'pki health-check',
  synopsis: 'Check the health of a PKI mount',
  usage: '[options] MOUNT',
  help: 'Checks a PKI mount for upcoming failures and risky configuration.\n\n    $ vault pki health-check pki_root\n\nThe exit code is that of the worst finding: 0 healthy, 2 informational, 3 warning, 4 critical, 5 the server is too old for a check, 6 the token may not read what a check needs; 1 for a command that cannot be run.',
  http: true,
  output: 'format',
  flags: [
    {
      name: 'health-config',
      kind: 'text',
      value: 'string',
      help: 'Path of a JSON file with settings of checks, as -list prints them; "enabled" switches one on or off.',
    },
    {
      name: 'return-indicator',
      kind: 'text',
      value: 'string',
      help: 'Lowest severity that causes a non-zero exit code: "informational", "warning", "critical" or "permission". "default" means "informational".',
    },
    { name: 'default-disabled', kind: 'bool', help: 'Run only the checks that -health-config enables.' },
    { name: 'list', kind: 'bool', help: 'Print all checks with their settings, and run none.' },
  ],
  setupFailureCode: 1,
  completes: 'pki-mount',
  arguments: { min: 0, max: 1, text: 'a mount' },
  async run(context: CommandContext) {
    if (context.args.length === 0 && !context.flags.bool('list'))
      throw new UsageError('Not enough arguments (expected the path of a mount, got nothing)');
    return (await import('../pki/health/run-health-check.ts')).runHealthCheck(context);
  },
};

export const pkiCommands: readonly Command[] = [issue, reissue, verifySign, listIntermediates, expiring, healthCheck];
