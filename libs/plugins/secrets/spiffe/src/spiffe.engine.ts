import type { EngineType, MountContext } from '@coffer/sdk';
import { SecretsEngine } from '@coffer/sdk-nest';
import { bundlePath, discoveryPath, keysPath } from './bundle.path.ts';
import { configPath } from './config.path.ts';
import { mintPath } from './mint.path.ts';
import { rolePath, rolesPath } from './roles.path.ts';
import { rotation } from './rotation.ts';

/** Gives workloads identities that others verify by themselves (SPIFFE's JWT-SVIDs). */
@SecretsEngine()
export class SpiffeEngine implements EngineType<MountContext> {
  readonly help = {
    synopsis: 'Identities for workloads, as SPIFFE has them.',
    description:
      'A mount stands for a trust domain. Roles say which id a caller gets, by what is known of its entity; others verify the tokens by the keys at trust_bundle/web.',
  };
  readonly paths = [configPath, rolesPath, rolePath, mintPath, bundlePath, discoveryPath, keysPath];
  readonly taskTypes = [rotation];

  create(mount: MountContext): MountContext {
    return mount;
  }
}
