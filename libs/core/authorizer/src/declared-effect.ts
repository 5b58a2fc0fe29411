import type { Operation, PathDeclaration, Request, WriteEffect } from '@coffer/sdk';

const WRITES: ReadonlySet<Operation> = new Set(['create', 'update', 'patch', 'delete']);

/**
 * The effect of an operation, by its declarations. A write that declares none counts as a withdrawal, so a forgotten
 * declaration costs time and never access control.
 *
 * @returns undefined if the path lacks the operation, or if any node can serve it
 */
export function effectOf(path: PathDeclaration<unknown>, operation: Operation): WriteEffect | undefined {
  const declared = path.operations[operation === 'create' ? 'update' : operation];
  if (!declared || declared.effect) return declared?.effect;
  if (path.effect === 'site') return 'site';
  if (!WRITES.has(operation)) return declared.runs === 'active' ? 'ordinary' : undefined;
  if ((declared.runs ?? 'active') !== 'active') return undefined;
  return path.effect ?? (path.login ? 'ordinary' : 'withdrawal');
}

/** Whether a token from above a namespace lock may make this request. */
export function isServedWhileLocked(
  path: PathDeclaration<unknown> | undefined,
  { operation, data = {} }: { readonly operation: Operation; readonly data?: Request['data'] | undefined },
): boolean {
  // No policy would be checked there.
  if (!path || path.unauthenticated) return false;
  const { whileLocked = effectOf(path, operation) === 'revocation' } = path;
  return typeof whileLocked === 'function' ? whileLocked({ operation, data }) : whileLocked;
}
