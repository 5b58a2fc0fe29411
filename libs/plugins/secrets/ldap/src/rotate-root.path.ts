import { rotateBindPassword, withBindPassword } from '@coffer/ldap-client';
import { defineRootRotation } from '@coffer/schedule';
import { badRequest, definePasswordChange, definePath, returns } from '@coffer/sdk';
import { entryOf } from './account-password.ts';
import { CONFIG, bindNameOf, configOf, configs, newPassword } from './config.ts';
import type { Ldap } from './ldap.ts';

/** The password of binddn, which nobody else knows. */
export const bindPassword = definePasswordChange('bind-password', {
  records: configs,
  make: ({ mount }: Ldap, config) => newPassword(mount, config),
  change: (ldap, config, { password, signal }) =>
    ldap.ask(signal, (directory, _, limited) => {
      const { directory: settings, schema, credentialType: kind } = config;
      const name = bindNameOf(config);
      const findDn = (): Promise<string> => entryOf(directory, config, { username: name, dn: '' });
      return rotateBindPassword(directory, { settings, name, schema, kind, findDn }, password, limited);
    }),
  isSet: (ldap, config, { password, signal }) =>
    ldap.ask(signal, (directory) => directory.letsIn(bindNameOf(config), password)),
  keep: ({ mount }, config, change) => withBindPassword(mount, config, change),
});

export const rootRotation = defineRootRotation({
  key: configs.key(CONFIG),
  configOf: async (view) => configs.get(view, CONFIG),
  credential: 'binddn and bindpass',
  hasCredential: ({ directory }) => directory.bindDn !== '' && directory.bindPassword !== '',
  rotate: async (ldap: Ldap, { signal }) => {
    await ldap.fallbacks.restore();
    await bindPassword.inTask(ldap, CONFIG, signal);
  },
});

export const rotateRootPath = definePath('rotate-root', {
  fields: {},
  help: { synopsis: 'Rotates the password of binddn. The new password cannot be read.' },
  effect: 'irreversible',
  update: {
    summary: 'Rotate the password of binddn',
    response: returns.empty,
    handler: async (ldap: Ldap, _fields, context): Promise<undefined> => {
      // Not by the view of the handler, which would run again: the change writes the configuration.
      const { directory } = await configOf(ldap.mount.view);
      if (directory.bindDn === '' || directory.bindPassword === '')
        throw badRequest('binddn and bindpass are not configured: there is no password to rotate');
      await ldap.fallbacks.restore();
      await bindPassword.inRequest(ldap, CONFIG, context);
    },
  },
});
