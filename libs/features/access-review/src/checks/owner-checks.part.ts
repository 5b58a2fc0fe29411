import { definePart } from '@coffer/core-define-part';
import { ownerLostAccess, pacedScan } from './owners.conditions.ts';

/** Reports the objects whose owners could no longer set them up. */
export const ownerChecks = definePart({
  name: 'ownerChecks',
  needs: ['owners'],
  create: (deps) => ({ findings: pacedScan(deps) }),
  conditions: [ownerLostAccess],
});
