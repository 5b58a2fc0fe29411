import type { EngineType, MountContext } from '@coffer/sdk';
import { SecretsEngine } from '@coffer/sdk-nest';
import { dynamicKeysPath } from './dynamic-keys.path.ts';
import {
  caPath,
  defaultIssuerPath,
  importPath,
  issuerKeyPath,
  issuerPath,
  issuersPath,
  publicKeyPath,
} from './issuers.path.ts';
import { openRolesPath } from './open-roles.path.ts';
import { credsPath, lookupPath, otpSecret, verifyPath } from './otp.path.ts';
import { rolePath, rolesPath } from './roles.path.ts';
import { issuePath, signPath } from './sign.path.ts';
import type { Ssh } from './ssh.ts';

/** Lets users into hosts by SSH, without keys that are spread over them. */
@SecretsEngine()
export class SshEngine implements EngineType<Ssh> {
  readonly help = {
    synopsis: 'Certifies keys for SSH, and makes passwords that are good once.',
    description:
      'config/ca makes the key that hosts trust, roles/<name> says who gets in where, and sign/<name> certifies the key of a user or a host. creds/<name> makes passwords for hosts that ask verify.',
  };
  readonly paths = [
    caPath,
    publicKeyPath,
    issuersPath,
    importPath,
    issuerPath,
    issuerKeyPath,
    defaultIssuerPath,
    rolesPath,
    rolePath,
    signPath,
    issuePath,
    credsPath,
    verifyPath,
    lookupPath,
    openRolesPath,
    dynamicKeysPath,
  ];
  readonly secretTypes = [otpSecret];

  protected readonly rsaBits: number = 4096;

  create(mount: MountContext): Ssh {
    return { mount, rsaBits: this.rsaBits };
  }
}
