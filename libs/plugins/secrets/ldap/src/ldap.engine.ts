import type { EngineType, MountContext } from '@coffer/sdk';
import { SecretsEngine } from '@coffer/sdk-nest';
import { takingOver } from './account-password.ts';
import { checkInPath, manageCheckInPath } from './check-in.path.ts';
import { checkOutPath, statusPath } from './check-out.path.ts';
import { checkPath } from './check.path.ts';
import { configPath } from './config.path.ts';
import { credsPath } from './creds.path.ts';
import { accountSecret, makingAccount, sharedAccount } from './dynamic-account.ts';
import { Ldap } from './ldap.ts';
import { librariesPath, libraryPath } from './libraries.path.ts';
import { checkOutSecret, checkingIn } from './library.ts';
import { rolePath, rolesPath } from './roles.path.ts';
import { bindPassword, rotateRootPath } from './rotate-root.path.ts';
import { rotateRolePath, staticCredPath } from './static-cred.path.ts';
import { staticRolePath, staticRolesPath } from './static-roles.path.ts';
import { staticPassword, staticRotation } from './static-rotation.ts';

/** Manages accounts of an LDAP directory. */
@SecretsEngine()
export class LdapEngine implements EngineType<Ldap> {
  readonly help = {
    synopsis: 'Makes accounts in an LDAP directory, lends them, and changes their passwords.',
    description:
      'config names the directory. role/ makes accounts that end with their leases, static-role/ changes the passwords of accounts that stay, and library/ lends accounts to one client at a time.',
  };
  readonly paths = [
    configPath,
    checkPath,
    rotateRootPath,
    rolesPath,
    rolePath,
    credsPath,
    staticRolesPath,
    staticRolePath,
    staticCredPath,
    rotateRolePath,
    librariesPath,
    libraryPath,
    statusPath,
    checkOutPath,
    checkInPath,
    manageCheckInPath,
  ];
  readonly secretTypes = [accountSecret, sharedAccount.secretType, checkOutSecret];
  readonly intentTypes = [makingAccount, takingOver, bindPassword, staticPassword, checkingIn];
  readonly taskTypes = [staticRotation];

  create(mount: MountContext): Ldap {
    return new Ldap(mount);
  }
}
