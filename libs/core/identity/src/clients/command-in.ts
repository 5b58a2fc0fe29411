import { shellWord, visibleLine } from '@coffer/kernel';
import type { NamespaceRef } from '@coffer/sdk';

/** Returns a command line for a namespace. */
export function commandIn(namespace: NamespaceRef, command: string, argument: string): string {
  const flags = namespace.path === '' ? [] : [`-namespace=${namespace.path}`];
  return visibleLine(`coffer ${command} ${[...flags, argument].map(shellWord).join(' ')}`);
}
