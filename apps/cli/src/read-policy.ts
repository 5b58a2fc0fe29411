import { readFailureOf, readLimited } from '@coffer/kernel';
import { CommandError } from './command-error.ts';
import { UsageError } from './flags.ts';
import type { ReadInput } from './standard-input.ts';

/** The text of a policy file, or of standard input where the path is `-`. @throws CommandError */
export async function readPolicy(path: string, readInput: ReadInput): Promise<string> {
  const { ConfigError, decodeHcl } = await import('@coffer/config');
  try {
    return path === '-' ? readInput((bytes) => decodeHcl(bytes, 'standard input')) : decodeHcl(readLimited(path), path);
  } catch (error) {
    const cause =
      error instanceof ConfigError || error instanceof UsageError
        ? error.message
        : `open ${path}: ${readFailureOf(error)}`;
    throw new CommandError(`Error opening policy file: ${cause}`);
  }
}
