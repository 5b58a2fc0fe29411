import { definePart } from '@coffer/core-define-part';
import { explainPaths } from './explain.path.ts';
import { Explainer } from './explainer.ts';

/** Tells why a request is allowed or refused. */
export const explanations = definePart({
  name: 'explanations',
  needs: ['tokens', 'policies', 'router', 'namespaces', 'authorizer'],
  uses: ['mfa', 'mounts'],
  create: (deps) => new Explainer(deps),
  paths: explainPaths,
});
