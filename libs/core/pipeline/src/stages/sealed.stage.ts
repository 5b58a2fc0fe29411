import { RequestError } from '@coffer/sdk';
import type { Outcome } from '../outcome.ts';
import type { LocatedRun } from '../run.ts';
import { forward } from '../stage.ts';
import type { Forward, StageContext } from '../stage.ts';
import { typeFields } from './locate.stage.ts';

/**
 * Paths about the node itself are served as the node is: sealed or not, and however old its state.
 *
 * @throws RequestError `unsupported-operation`, `bad-request`
 */
export function checkNodePath(run: LocatedRun, { node }: StageContext): Forward | undefined {
  const { services, path, declared, request } = run;
  if (path?.whileSealed && path.unauthenticated && !declared && request.operation !== 'help')
    throw new RequestError('unsupported-operation');
  if (!run.aboutNode) return undefined;
  if (declared?.runs === 'active' && services && node.ha().role !== 'active') return forward('its path says so');
  typeFields(run);
  return undefined;
}

/**
 * What a node does that is sealed or not initialised: without token, policy, audit or storage.
 *
 * @throws RequestError `sealed`
 */
export async function serveSealed(run: LocatedRun, { node }: StageContext): Promise<Outcome> {
  const { declared, route, fields, request, path, warnings } = run;
  if (!run.aboutNode) {
    if (path?.noopWhileSealed && declared && route)
      return { kind: 'answered', response: undefined, warnings: [], mountType: route.mount.entry.type };
    if (await node.initialized()) throw new RequestError('sealed');
    throw new RequestError('sealed', 'Vault is sealed: it is not initialized');
  }
  if (!declared || !route || !fields || !path?.unauthenticated) throw new RequestError('sealed');
  const response = await declared.handler(route.mount.engine, fields, {
    request,
    operation: request.operation,
    view: NO_VIEW,
    relativePath: route.relativePath,
    nowMs: run.nowMs,
    warn: (text) => void warnings.push(text),
    offLoop: () => Promise.reject(new RequestError('sealed')),
    outside: () => Promise.reject(new RequestError('sealed')),
    leaseTerms: sealed,
  });
  return { kind: 'answered', response, warnings, mountType: route.mount.entry.type };
}

const NO_VIEW = {
  get: sealed,
  getJson: sealed,
  getParsed: sealed,
  list: sealed,
  keys: sealed,
  put: sealed,
  putJson: sealed,
  delete: sealed,
};

function sealed(): never {
  throw new RequestError('sealed');
}
