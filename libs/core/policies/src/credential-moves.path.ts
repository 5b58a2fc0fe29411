import { coreContext, needRootToken } from '@coffer/core-authorizer';
import { setSudoMovesCredentials, sudoMovesCredentials } from '@coffer/core-records';
import { definePath, field, returns } from '@coffer/sdk';
import type { Response } from '@coffer/sdk';

/** `sys/config/credential-moves`. */
export const credentialMovesPath = definePath('config/credential-moves', {
  fields: {
    allow_sudo: field.bool('Whether sudo on a configuration path may send its stored credential to a new address.'),
  },
  help: {
    synopsis: 'Configures who may send a stored credential or identity token to a new address.',
    description: 'allow_sudo is turned on when a cluster is initialized. Only a root token may turn it on.',
  },
  sudo: true,
  read: {
    summary: 'Read the configuration',
    handler: async (_: unknown, _fields, context): Promise<Response> => ({
      data: { allow_sudo: await sudoMovesCredentials(coreContext(context).transaction) },
    }),
  },
  update: {
    summary: 'Update the configuration',
    response: returns.empty,
    handler: async (_: unknown, { allow_sudo: allowSudo }, context): Promise<undefined> => {
      const { transaction } = coreContext(context);
      if (allowSudo === undefined || allowSudo === (await sudoMovesCredentials(transaction))) return;
      // An older policy with sudo on sys/config/* must not be able to widen itself.
      if (allowSudo) needRootToken(context, 'turn allow_sudo on');
      setSudoMovesCredentials(transaction, allowSudo);
    },
  },
});
