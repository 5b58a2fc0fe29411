import type { MountContext } from '@coffer/sdk';
import type { Directory } from './directory.ts';
import type { PeopleConfig } from './people-config.ts';

/** One user who logs in, on the way through the directory. */
export interface Inquiry {
  readonly mount: Pick<MountContext, 'clock' | 'log' | 'random'>;
  readonly config: PeopleConfig;
  readonly directory: Directory;
  readonly name: string;
  readonly signal: AbortSignal;
}
