import { keepCredential, lostAccessRecord, roleGrants, settingsAt } from '@coffer/sdk';
import type { AuthMethodType, JsonObject, MountContext, RecordKinds } from '@coffer/sdk';
import { AuthMethod } from '@coffer/sdk-nest';
import { loginPath } from './login.path.ts';
import { rolePath, roles, rolesPath } from './roles.path.ts';

/** A restore keeps a replaced challenge. A role that was deleted and created again has another salt. */
const keepChallenge = keepCredential('challenge', roles, ({ salt, digest }, saved) =>
  salt === saved.salt ? { digest } : undefined,
);

/** Checks the challenges of SCEP requests. It has no user lockout: anybody could lock out all devices of a role. */
@AuthMethod()
export class ScepMethod implements AuthMethodType<MountContext> {
  readonly help = {
    synopsis: 'Authenticates the SCEP clients of PKI mounts with a static challenge.',
    description: "role/<name> defines a challenge and its policies. Name this method in a PKI mount's config/scep.",
  };
  readonly records: RecordKinds = {
    'role/': {
      keep: keepChallenge,
      describe: lostAccessRecord('role', 'role/'),
      search: settingsAt('role/'),
      exportedAt: ['role/'],
    },
  };
  readonly paths = [rolesPath, rolePath, loginPath];

  create(mount: MountContext): MountContext {
    return mount;
  }

  async loginRole({ view }: MountContext, { name }: JsonObject): Promise<string | undefined> {
    return typeof name === 'string' && name !== '' && (await roles.has(view, name)) ? name : undefined;
  }

  readonly loginGrants: Required<AuthMethodType<MountContext>>['loginGrants'] = (_, view, path) =>
    roleGrants(view, path, roles, ({ parameters }, name) => ({
      parameters: { ...parameters, type: 'batch' },
      alias: { name },
      internal: undefined,
      hasCredentials: true,
    }));
}
