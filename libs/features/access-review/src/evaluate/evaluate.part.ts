import { definePart } from '@coffer/core-define-part';
import { evaluatePaths } from './evaluate.path.ts';
import { Evaluator } from './evaluator.ts';

/** Evaluates the requests of an audit log, for `operator import verify`. */
export const evaluations = definePart({
  name: 'evaluations',
  needs: ['authorizer', 'router', 'namespaces', 'mounts', 'identity'],
  uses: ['mfa'],
  create: (deps) => new Evaluator(deps),
  paths: evaluatePaths,
});
