import type { EngineType, MountContext } from '@coffer/sdk';
import { SecretsEngine } from '@coffer/sdk-nest';
import { makingKey } from './access-key.ts';
import { Aws } from './aws.ts';
import { checkPath } from './check.path.ts';
import { credsPath, stsPath } from './creds.path.ts';
import { makingUser, sharedUser, userSecret } from './iam-user.ts';
import { leaseConfigPath } from './lease-config.path.ts';
import { removingEmptied } from './remove-user.ts';
import { rolePath, rolesPath } from './roles.path.ts';
import { removingFormerKey, rootPath, rotateRootPath } from './root.path.ts';
import { openingSession, sessionSecret } from './session.ts';
import { rotatingKey } from './static-rotation.ts';
import { staticCredsPath, staticRolePath, staticRolesPath } from './static-roles.path.ts';

/** Makes credentials for AWS that end. */
@SecretsEngine()
export class AwsEngine implements EngineType<Aws> {
  readonly help = {
    synopsis: 'Makes users and sessions in AWS, who live as long as their leases.',
    description:
      'config/root is the way into AWS, roles/<name> says what is made, and creds/<name> makes it. ' +
      'static-roles/<name> replaces the access keys of a user who stays.',
  };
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
  ];
  readonly secretTypes = [userSecret, sharedUser.secretType, sessionSecret];
  readonly intentTypes = [makingUser, openingSession, makingKey];
  readonly taskTypes = [removingEmptied, removingFormerKey, rotatingKey];

  create(mount: MountContext): Aws {
    return new Aws(mount);
  }

  stop(aws: Aws): void {
    aws.forget();
  }
}
