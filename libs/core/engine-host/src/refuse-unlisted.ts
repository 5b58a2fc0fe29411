import type { EngineType } from '@coffer/sdk';

/** What an engine defines, and where its type has to list it. */
const LISTS = { intent: 'intentTypes', task: 'taskTypes', secret: 'secretTypes' } as const;

/**
 * An effect, a task or a secret that the type does not list would never be undone, run or revoked, in silence: it does
 * not even begin.
 *
 * @param kind as it was given to `defineIntent`, `defineTask` or `defineSecretType`
 * @throws Error that names the list
 */
export function refuseUnlisted(
  { intentTypes = [], taskTypes = [], secretTypes = [] }: EngineType,
  what: keyof typeof LISTS,
  kind: string,
): void {
  const listed = {
    intent: intentTypes.map((each) => each.kind),
    task: taskTypes.map((each) => each.kind),
    secret: secretTypes.map(({ type }) => type),
  };
  if (!listed[what].includes(kind))
    throw new Error(`${what} \`${kind}\` is not in \`${LISTS[what]}\` of the engine's type`);
}
