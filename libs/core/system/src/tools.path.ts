import type { CorePath } from '@coffer/core-api';
import type { Random } from '@coffer/kernel';
import { byteToolPaths } from '@coffer/byte-tools';

/** `sys/tools/random…` and `sys/tools/hash…`. */
export const toolsPaths = (random: Random): readonly CorePath<unknown>[] =>
  byteToolPaths('tools/', random).map((path) => ({ ...path, rootNamespaceOnly: false }));
