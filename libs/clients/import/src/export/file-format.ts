import { createHash } from 'node:crypto';
import type { ExportedObject } from './read-configuration.ts';

/** The file of one object. */
export interface ExportFile {
  /** Of the object. */
  readonly path: string;
  readonly text: string;
}

/** An object whose file lacks some of its settings. */
export interface PartialObject {
  readonly path: string;
  /** Their names. */
  readonly lost: readonly string[];
}

/**
 * Each file names its object, and the object's path decides the file's name. That is how an export recognizes its own
 * files: there is no index that could be out of date.
 */
export interface FileFormat {
  readonly extension: string;
  /** Whether its files have a hash for each hidden value. */
  readonly hasHashes: boolean;
  /** Relative to the directory, with slashes. Two paths get two names, also where case does not count. */
  readonly fileNameOf: (path: string) => string;
  /** @returns the path of the object that a text of this format names */
  readonly pathIn: (text: string) => string | undefined;
  /** @returns also the paths of the objects that this format cannot hold, and those that it holds in part */
  readonly filesOf: (objects: readonly ExportedObject[]) => {
    readonly files: readonly ExportFile[];
    readonly unsupported: readonly string[];
    readonly partial: readonly PartialObject[];
  };
}

/** Makes any text a short name of lowercase letters, digits, `_` and `-`, followed by the separator and a hash. */
export function hashedName(text: string, separator: string): string {
  const readable = text.toLowerCase().replaceAll(/[^a-z0-9-]+/g, '_');
  // JSON keeps unpaired surrogates apart, which UTF-8 would not.
  const hash = createHash('sha256').update(JSON.stringify(text)).digest('hex');
  return readable.slice(0, 80) + separator + hash.slice(0, 16);
}
