import type { EngineType, MountContext } from '@coffer/sdk';
import { SecretsEngine } from '@coffer/sdk-nest';
import { codePath } from './code.path.ts';
import { keyPath, keysPath } from './keys.path.ts';

/** One-time passwords that change with the time (RFC 6238). */
@SecretsEngine()
export class TotpEngine implements EngineType<MountContext> {
  readonly help = {
    synopsis: 'One-time passwords that change with the time.',
    description:
      'Stands for an authenticator, with keys that other services gave out, or for such a service, whose users show their codes.',
  };
  readonly paths = [keysPath, keyPath, codePath];

  create(mount: MountContext): MountContext {
    return mount;
  }
}
