import type { EngineType, MountContext } from '@coffer/sdk';
import { SecretsEngine } from '@coffer/sdk-nest';
import { checkPath } from './check.path.ts';
import { connectionPath } from './connection.path.ts';
import { credsPath } from './creds.path.ts';
import { leaseConfigPath } from './lease-config.path.ts';
import { Rabbitmq } from './rabbitmq.ts';
import { rolePath, rolesPath } from './roles.path.ts';
import { makingUser, sharedUser, userSecret } from './user.ts';

/** Makes users of a RabbitMQ broker. */
@SecretsEngine()
export class RabbitmqEngine implements EngineType<Rabbitmq> {
  readonly help = {
    synopsis: 'Makes users in RabbitMQ, who live as long as their leases.',
    description:
      'config/connection is the way to the broker, roles/<name> says what users may do, and creds/<name> makes one.',
  };
  readonly paths = [connectionPath, checkPath, leaseConfigPath, rolesPath, rolePath, credsPath];
  readonly secretTypes = [userSecret, sharedUser.secretType];
  readonly intentTypes = [makingUser];

  create(mount: MountContext): Rabbitmq {
    return new Rabbitmq(mount);
  }

  stop({ http }: Rabbitmq): void {
    http.close();
  }
}
