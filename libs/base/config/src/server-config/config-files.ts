import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { ConfigError, parseHclOrJson } from '@coffer/hcl';
import type { HclObject } from '@coffer/hcl';
import { readFailureOf, readLimited } from '@coffer/kernel';
import { decodeHcl } from '../hcl/decode-hcl.ts';

/** A file and what it says. */
export interface ParsedFile {
  readonly name: string;
  readonly body: HclObject;
}

/** A file itself, or the configuration files of a folder in the order of their names. @throws ConfigError */
export function filesOf(path: string): readonly string[] {
  let isFolder: boolean;
  try {
    isFolder = statSync(path).isDirectory();
  } catch (error) {
    throw new ConfigError(path, undefined, `cannot be read: ${readFailureOf(error)}`);
  }
  if (!isFolder) return [path];
  try {
    return readdirSync(path)
      .filter((name) => /\.(hcl|json)$/.test(name) && !name.startsWith('.#'))
      .sort()
      .map((name) => join(path, name))
      .filter((name) => !statSync(name).isDirectory());
  } catch (error) {
    throw new ConfigError(path, undefined, `cannot be read: ${readFailureOf(error)}`);
  }
}

/** @throws ConfigError for what cannot be read or parsed */
export function parseFile(name: string): ParsedFile {
  let bytes: Buffer;
  try {
    bytes = readLimited(name);
  } catch (error) {
    throw new ConfigError(name, undefined, `cannot be read: ${readFailureOf(error)}`);
  }
  return { name, body: parseHclOrJson(decodeHcl(bytes, name), name) };
}
