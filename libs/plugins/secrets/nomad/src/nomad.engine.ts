import { CONFIGURATION, LEASE_SERVER_RECORDS, aclTokenRecord, lostAccessRecord } from '@coffer/sdk';
import type { EngineType, MountContext, RecordKinds } from '@coffer/sdk';
import { SecretsEngine } from '@coffer/sdk-nest';
import { accessPath, bootstrapping } from './access.path.ts';
import type { Access } from './access.ts';
import { credsPath } from './creds.path.ts';
import { leasePath } from './lease.path.ts';
import { Nomad } from './nomad.ts';
import { rolePath, roles, rolesPath } from './role.path.ts';
import { creatingToken, tokenSecret } from './token.ts';

/** Generates Nomad ACL tokens. */
@SecretsEngine()
export class NomadEngine implements EngineType<Nomad> {
  readonly help = {
    synopsis: 'Generates dynamic Nomad ACL tokens.',
    description:
      'config/access defines the connection, role/<name> defines permissions, and creds/<name> creates a token.',
  };
  readonly roles = [{ records: roles, folder: 'role/', usedBy: /^creds\// }];
  readonly records: RecordKinds = {
    config: CONFIGURATION,
    'config/access': { ...aclTokenRecord<Access>(({ address }) => address), exportedAt: ['config/access'] },
    'role/': { describe: lostAccessRecord('role', 'role/'), exportedAt: ['role/'] },
    ...LEASE_SERVER_RECORDS,
  };
  readonly periodicWork = 'maintenance';
  readonly paths = [accessPath, leasePath, rolesPath, rolePath, credsPath];
  readonly secretTypes = [tokenSecret];
  readonly intentTypes = [creatingToken, bootstrapping];

  create(mount: MountContext): Nomad {
    return new Nomad(mount);
  }

  stop(nomad: Nomad): void {
    nomad.close();
  }

  periodic(nomad: Nomad): Promise<void> {
    return nomad.servers.copies.sweep();
  }
}
