import {
  CONFIGURATION,
  LEASE_SERVER_RECORDS,
  SHARED_SECRET_RECORDS,
  aclTokenRecord,
  lostAccessRecord,
} from '@coffer/sdk';
import type { EngineType, MountContext, RecordKinds } from '@coffer/sdk';
import { SecretsEngine } from '@coffer/sdk-nest';
import { accessPath, bootstrapping } from './access.path.ts';
import { baseUrlOf } from './access.ts';
import type { Access } from './access.ts';
import { checkPath } from './check.path.ts';
import { Consul } from './consul.ts';
import { credsPath } from './creds.path.ts';
import { roles } from './role.ts';
import { rolePath, rolesPath } from './roles.path.ts';
import { makingToken, sharedToken, tokenSecret } from './token.ts';

/** Makes tokens of Consul. */
@SecretsEngine()
export class ConsulEngine implements EngineType<Consul> {
  readonly help = {
    synopsis: 'Generates dynamic Consul ACL tokens.',
    description:
      'config/access defines the connection, roles/<name> defines permissions, and creds/<name> creates a token.',
  };
  readonly roles = [{ records: roles, folder: 'roles/', usedBy: /^creds\// }];
  readonly records: RecordKinds = {
    config: CONFIGURATION,
    'config/access': { ...aclTokenRecord<Access>(baseUrlOf), exportedAt: ['config/access'] },
    'role/': { describe: lostAccessRecord('role', 'roles/'), exportedAt: ['roles/'] },
    ...LEASE_SERVER_RECORDS,
    ...SHARED_SECRET_RECORDS,
  };
  readonly periodicWork = 'maintenance';
  readonly paths = [accessPath, checkPath, rolesPath, rolePath, credsPath];
  readonly secretTypes = [tokenSecret, sharedToken.secretType];
  readonly intentTypes = [makingToken, bootstrapping];

  create(mount: MountContext): Consul {
    return new Consul(mount);
  }

  stop(consul: Consul): void {
    consul.close();
  }

  periodic(consul: Consul): Promise<void> {
    return consul.servers.copies.sweep();
  }
}
