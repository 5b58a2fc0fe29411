import type { Command } from '../command.ts';
import { VARIABLE_FLAGS } from './run.ts';

const request: Command = {
  name: 'access request',
  synopsis: 'Request temporary access to an environment',
  usage: '[options] PROJECT [-- COMMAND [ARGS...]]',
  help: 'For those on call in a project. Waits for an approver, and then prints a token that reads the environment for a limited time. Ctrl-C withdraws the request.\n\n    $ vault access request -env=prod -reason=INC-42 -field=token shop\n\nWith a command, it starts that as "run" would, with the token in VAULT_TOKEN. The access ends when the command exits:\n\n    $ vault access request -env=prod -reason=INC-42 shop -- psql',
  http: true,
  output: 'field',
  foreignWords: true,
  completes: ['project'],
  flags: [
    { name: 'env', kind: 'text', value: 'string', help: 'The environment to read. Required, as is -reason.' },
    { name: 'emergency', kind: 'bool', help: 'Pass MFA instead of waiting for an approver. This sends an event.' },
    { name: 'ttl', kind: 'duration', value: 'duration', help: "A shorter time than the project's." },
    ...VARIABLE_FLAGS.filter(({ name }) => name !== 'env'),
  ],
  arguments: { min: 1, max: Number.POSITIVE_INFINITY },
  run: async (context) => (await import('../access/request-access.ts')).requestAccess(context),
};

const list: Command = {
  name: 'access list',
  synopsis: 'List temporary access to a project',
  usage: '[options] PROJECT',
  help: 'Lists who has temporary access now, why, and until when.\n\n    $ vault access list shop',
  http: true,
  output: 'format',
  completes: ['project'],
  arguments: { min: 1, max: 1 },
  run: async (context) => (await import('../access/manage-access.ts')).list(context),
};

const end: Command = {
  name: 'access end',
  synopsis: 'End temporary access to a project',
  usage: '[options] PROJECT [ACCESSOR...]',
  help: 'Revokes the tokens, and waits until their leased credentials are revoked. Without an accessor, it ends all your own access.\n\n    $ vault access end shop',
  http: true,
  completes: ['project'],
  arguments: { min: 1, max: Number.POSITIVE_INFINITY },
  run: async (context) => (await import('../access/manage-access.ts')).end(context),
};

export const temporaryAccessCommands: readonly Command[] = [request, list, end];
