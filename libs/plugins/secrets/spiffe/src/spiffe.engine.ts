import { CONFIGURATION, lostAccessRecord } from '@coffer/sdk';
import type { EngineType, MountContext, RecordKinds } from '@coffer/sdk';
import { SecretsEngine } from '@coffer/sdk-nest';
import { bundlePath, discoveryPath, keysPath } from './bundle.path.ts';
import { configPath } from './config.path.ts';
import { keepKeys } from './kept-keys.ts';
import { mintPath } from './mint.path.ts';
import { roles } from './records.ts';
import { rolePath, rolesPath } from './roles.path.ts';
import { rotation } from './rotation.ts';

/** Gives workloads identities that others verify by themselves (SPIFFE's JWT-SVIDs). */
@SecretsEngine()
export class SpiffeEngine implements EngineType<MountContext> {
  readonly help = {
    synopsis: 'Issues SPIFFE JWT-SVIDs to workloads.',
    description:
      "A mount represents one trust domain. Roles derive a SPIFFE ID from the caller's entity. Verifiers read the public keys at trust_bundle/web.",
  };
  readonly roles = [{ records: roles, folder: 'role/', usedBy: /\/mintjwt$/ }];
  readonly records: RecordKinds = {
    config: { ...CONFIGURATION, keep: keepKeys },
    'role/': {
      describe: lostAccessRecord('role', 'role/'),
      credentials: ({ name }) => ({ text: `JWTs of the role ${name}` }),
      exportedAt: ['role/'],
    },
  };
  readonly paths = [configPath, rolesPath, rolePath, mintPath, bundlePath, discoveryPath, keysPath];
  readonly taskTypes = [rotation];

  create(mount: MountContext): MountContext {
    return mount;
  }
}
