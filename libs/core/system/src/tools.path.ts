import type { Random } from '@coffer/kernel';
import type { PathDeclaration } from '@coffer/sdk';
import { byteToolPaths } from '@coffer/byte-tools';

/** `sys/tools/random…` and `sys/tools/hash…`. */
export const toolsPaths = (random: Random): readonly PathDeclaration<unknown>[] =>
  byteToolPaths('tools/', random).map((path) => ({ ...path, rootNamespaceOnly: false }));
