import { definePart } from '@coffer/core-define-part';
import { MountRouter } from './mount-router.ts';

/** Which mount serves a path. */
export const router = definePart({
  name: 'router',
  needs: [],
  create: () => new MountRouter(),
});
