import type { Fields, Operation, OperationDeclaration, PathDeclaration } from '@coffer/sdk';

/**
 * Paths of a part, as the mount at `sys/` serves them: each handler gets the part's service, whatever the mount's own
 * instance is.
 *
 * @param service asked at each request, since each unsealing makes a new one
 */
export function servedPaths<S>(
  paths: readonly PathDeclaration<S>[],
  service: () => S,
): readonly PathDeclaration<unknown>[] {
  return paths.map(({ operations, exists, target, dependsOn, review, previewToken, storedPaths, ...rest }) => ({
    ...rest,
    operations: Object.fromEntries(
      Object.entries(operations).map(([name, operation]) => [name, served(operation, service)]),
    ) as Partial<Record<Operation, OperationDeclaration<unknown, Fields>>>,
    ...(exists ? { exists: (_, fields, context) => exists(service(), fields, context) } : {}),
    ...(target === undefined ? {} : { target: target && ((_, fields, context) => target(service(), fields, context)) }),
    ...(dependsOn && { dependsOn: (_, fields, context) => dependsOn(service(), fields, context) }),
    ...(review && { review: (_, fields, context) => review(service(), fields, context) }),
    ...(previewToken && { previewToken: (_, fields, context) => previewToken(service(), fields, context) }),
    ...(storedPaths && { storedPaths: (fields, lookup) => storedPaths(fields, lookup, service()) }),
  }));
}

function served<S>(
  { removes, comparedBy, ...operation }: OperationDeclaration<S, Fields>,
  service: () => S,
): OperationDeclaration<unknown, Fields> {
  return {
    ...operation,
    handler: (_, fields, context) => operation.handler(service(), fields, context),
    ...(comparedBy && {
      comparedBy: comparedBy === true || ((_, fields, context) => comparedBy(service(), fields, context)),
    }),
    ...(removes && { removes: (_, fields, context) => removes(service(), fields, context) }),
  };
}
