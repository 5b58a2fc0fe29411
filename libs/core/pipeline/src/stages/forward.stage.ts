import type { NodeStatus } from '../node-status.ts';
import type { UnsealedRun } from '../run.ts';
import { runsWhere } from '../runs-where.ts';
import { forward } from '../stage.ts';
import type { Forward, StageContext } from '../stage.ts';

/** Gives to the active node what a standby cannot answer, or not for sure. */
export function toActiveNode(run: UnsealedRun, { node }: StageContext): Forward | undefined {
  if (run.aboutNode || node.ha().role === 'active') return undefined;
  const reason = reasonToForward(run, node);
  return reason === undefined ? undefined : forward(reason);
}

/** An update that any node serves may have turned out to be a create, as an encryption with a missing key does. */
export function forwardCreate(run: UnsealedRun, { node }: StageContext): Forward | undefined {
  return run.operation === 'create' && !canWrite(run, node) ? forward('it creates something') : undefined;
}

/** Whether what the request writes can be stored here. The leader of a performance secondary stores nothing. */
export const canWrite = ({ performance }: UnsealedRun, node: NodeStatus): boolean =>
  !performance && node.ha().role === 'active';

/** A login that a performance secondary tries itself. It is forwarded if it turns out to write. */
function isLocalLogin({ path, route, request }: UnsealedRun, node: NodeStatus): boolean {
  if (!path?.localLogin || !route) return false;
  return node.replicationGate?.()?.performance?.servesLogins(request.namespace.path + route.mount.prefix) ?? false;
}

/** Why a node that cannot write does not serve a request, if so. */
export function reasonToForward(run: UnsealedRun, node: NodeStatus): string | undefined {
  const { declared, route, request, services } = run;
  // What is not mounted here may be mounted already where writes are ordered: this node hears of it in a moment.
  const mount = route?.mount;
  if (!declared || !mount || mount.unavailable !== undefined || mount.behind || mount.entry.tainted)
    return 'this node does not serve its path';
  if (runsWhere(declared.runs, request.operation) === 'active' && !isLocalLogin(run, node)) return 'it may write';
  if (declared.runs === 'local') return undefined;
  // A wrapped answer is written down, whatever the operation.
  if (request.wrapTtlSeconds !== undefined) return 'its answer is to be wrapped';
  // A standby that can record nothing would refuse what the active node may serve.
  if (!services.audit.works) return 'no audit device works here';
  if (services.audit.isReloading) return 'a new audit device may not be open here yet';
  // Only built-in mounts read the mount table.
  if (mount.builtIn && services.mounts.isReloading) return 'a mount table change is not applied here yet';
  if (node.isDamaged?.()) return 'data on its disk is corrupt';
  if (request.toActive === true) return 'its client wants that';
  if (node.replicationGate?.()?.isStarting?.()) return 'another site may have been promoted';
  return node.knowsTime?.() === false ? 'this node does not know the time' : undefined;
}
