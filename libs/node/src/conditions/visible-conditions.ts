import { coreContext, forbids, permits } from '@coffer/core-authorizer';
import { isWithin } from '@coffer/core-router';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { RequestContext } from '@coffer/sdk';
import type { Health } from '@coffer/core-system';
import { NODE_CONDITIONS } from './condition-types.ts';
import { conditionData } from './condition.ts';
import type { Condition, ConditionData } from './condition.ts';

/**
 * The conditions of the request's namespace and its descendants. Details need the right to make the same request in the
 * condition's namespace, and no rule against reading the affected object.
 */
export function visibleConditions(conditions: readonly Condition[], context: RequestContext): readonly Condition[] {
  const caller = coreContext(context);
  const { namespace: own, path: route } = context.request;
  return conditions.flatMap((condition): readonly Condition[] => {
    const { type, namespace = ROOT_NAMESPACE, path, isUnknown } = condition;
    if (own.path !== '' && type.scope !== 'namespace') return [];
    // What could not be evaluated for any namespace is unknown for each.
    if (isUnknown && path === undefined && namespace.path === '') return [{ ...condition, namespace: own }];
    if (!isWithin(namespace, own)) return [];
    const isGranted = namespace.id === own.id || permits(caller, { namespace, path: route, operation: 'read' });
    const mayList = (listed?: string): boolean =>
      !listed || permits(caller, { namespace, path: listed, operation: 'list' });
    // A finding about several objects quotes their content, so MFA and approvals on them count too.
    const isRestricted = (one: string): boolean =>
      condition.otherPaths
        ? !permits(caller, { namespace, path: one, operation: 'read', only: 'restrictions' })
        : forbids(caller, { namespace, path: one, operation: 'read' });
    const isForbidden = [path, ...(condition.otherPaths ?? [])].some((one) => one && isRestricted(one));
    if (isGranted && !isForbidden && mayList(condition.needsList && path))
      return [mayList(condition.commandNeedsList) ? condition : { ...condition, command: undefined }];
    return [{ type, isUnknown, namespace: own, message: 'Your token may not see the details.' }];
  });
}

/** The conditions that a caller without a token sees. */
export const publicConditions = (health: Health): readonly ConditionData[] =>
  NODE_CONDITIONS.flatMap((type) => {
    const finding = type.fromHealth?.(health);
    return finding ? [conditionData({ type, ...finding })] : [];
  });
