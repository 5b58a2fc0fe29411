import { ConfigError } from '@coffer/hcl';
import { BlockReader } from './reader.ts';
import type { ConfigNote } from './reader.ts';
import type { ServerConfig } from './server-config.ts';

const KEY = 'kms_library';

/**
 * Adds the `kms_library` blocks of a file to those of earlier files. Earlier releases started with any such block, so
 * an invalid one draws a warning.
 */
export function readKmsLibraries(
  file: string,
  reader: BlockReader,
  earlier: ServerConfig['kmsLibraries'],
): Pick<ServerConfig, 'kmsLibraries' | 'notes'> {
  if (reader.blocks(KEY).length === 0) return { notes: [] };
  const libraries = new Map(Object.entries(earlier ?? {}));
  const notes: ConfigNote[] = [];
  try {
    for (const { type, body, at: position } of reader.typedBlocks(KEY)) {
      const block = new BlockReader(file, body);
      const [name, library] = [block.text('name')?.toLowerCase(), block.text('library')];
      const hidesNodeSymbols = block.bool('hide_node_symbols');
      const reason = 'expected the type "pkcs11", a unique name and a library';
      if (type === 'pkcs11' && name && library && !libraries.has(name))
        libraries.set(name, { library, hidesNodeSymbols });
      else notes.push({ key: KEY, file, position, kind: 'not-in-effect', reason });
      notes.push(...block.rest());
    }
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    notes.push(...reader.withoutEffect(KEY, error.message).slice(-1));
  }
  return { kmsLibraries: Object.fromEntries(libraries), notes };
}
