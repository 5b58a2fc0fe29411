import type { Request } from '@coffer/sdk';

/** For whom something is done. */
export interface Client extends Pick<Request, 'connection' | 'signal'> {
  /** Its request has a good token. */
  readonly hasToken?: boolean;
}
