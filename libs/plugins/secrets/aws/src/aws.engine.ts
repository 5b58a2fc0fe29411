import type { EngineType, MountContext } from '@coffer/sdk';
import { SecretsEngine } from '@coffer/sdk-nest';
import { externalAccounts } from './account-uses.ts';
import { makingKey } from './access-key.ts';
import { Aws } from './aws.ts';
import { checkPath } from './check.path.ts';
import { credsPath, stsPath } from './creds.path.ts';
import { makingUser, sharedUser, userSecret } from './iam-user.ts';
import { importStaticRolePath } from './import.path.ts';
import { leaseConfigPath } from './lease-config.path.ts';
import { storeOwnUser } from './own-identity.ts';
import { records } from './record-kinds.ts';
import { removingEmptied } from './remove-user.ts';
import { roleKinds } from './role-kinds.ts';
import { rolePath, rolesPath } from './roles.path.ts';
import { rootPath } from './root.path.ts';
import { removingFormerKey, rootRotation, rotateRootPath } from './rotate-root.path.ts';
import { openingSession, sessionSecret } from './session.ts';
import { rotatingKey } from './static-rotation.ts';
import { staticCredsPath, staticRolePath, staticRolesPath } from './static-roles.path.ts';

/** Makes credentials for AWS that end. */
@SecretsEngine()
export class AwsEngine implements EngineType<Aws> {
  readonly help = {
    synopsis: 'Generates dynamic AWS credentials: IAM users and STS sessions.',
    description:
      'config/root holds the AWS credentials, roles/<name> defines what is issued, and creds/<name> issues it. ' +
      'static-roles/<name> rotates the access keys of an existing IAM user.',
  };
  readonly roles = roleKinds;
  readonly externalAccounts = externalAccounts;
  readonly records = records;
  readonly periodicWork = 'maintenance';
  readonly paths = [
    rootPath,
    checkPath,
    rotateRootPath,
    leaseConfigPath,
    rolesPath,
    rolePath,
    credsPath,
    stsPath,
    staticRolesPath,
    staticRolePath,
    staticCredsPath,
    importStaticRolePath,
  ];
  readonly secretTypes = [userSecret, sharedUser.secretType, sessionSecret];
  readonly intentTypes = [makingUser, openingSession, makingKey];
  readonly taskTypes = [removingEmptied, removingFormerKey, rotatingKey, rootRotation];

  create(mount: MountContext): Aws {
    return new Aws(mount);
  }

  stop(aws: Aws): void {
    aws.forget();
  }

  async periodic(aws: Aws): Promise<void> {
    await aws.servers.copies.sweep();
    await storeOwnUser(aws);
  }
}
