import { definePart } from '@coffer/core-define-part';
import { AccessReview } from '../review/access-review.ts';
import { explainPaths } from './explain.path.ts';
import { Explainer } from './explainer.ts';

/** Tells why a request is allowed or refused. */
export const explanations = definePart({
  name: 'explanations',
  needs: ['tokens', 'policies', 'router', 'namespaces', 'authorizer', 'identity'],
  uses: ['activity', 'clients', 'mfa', 'mounts', 'sync', 'usage'],
  create: (deps) => ({ explainer: new Explainer(deps), review: new AccessReview(deps) }),
  paths: explainPaths,
});
