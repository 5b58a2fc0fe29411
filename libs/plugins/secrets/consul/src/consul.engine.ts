import type { EngineType, MountContext } from '@coffer/sdk';
import { SecretsEngine } from '@coffer/sdk-nest';
import { accessPath, bootstrapping } from './access.path.ts';
import { checkPath } from './check.path.ts';
import { Consul } from './consul.ts';
import { credsPath } from './creds.path.ts';
import { rolePath, rolesPath } from './roles.path.ts';
import { makingToken, sharedToken, tokenSecret } from './token.ts';

/** Makes tokens of Consul. */
@SecretsEngine()
export class ConsulEngine implements EngineType<Consul> {
  readonly help = {
    synopsis: 'Makes tokens of Consul, which live as long as their leases.',
    description:
      'config/access is the way to Consul, roles/<name> says what tokens may do, and creds/<name> makes one.',
  };
  readonly paths = [accessPath, checkPath, rolesPath, rolePath, credsPath];
  readonly secretTypes = [tokenSecret, sharedToken.secretType];
  readonly intentTypes = [makingToken, bootstrapping];

  create(mount: MountContext): Consul {
    return new Consul(mount);
  }

  stop(consul: Consul): void {
    consul.close();
  }
}
