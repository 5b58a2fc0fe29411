import { ConfigError } from '@coffer/hcl';
import { NotTextError, decodeText } from '@coffer/kernel';

/**
 * Decodes a saved configuration or policy.
 *
 * @param file named in errors
 * @throws ConfigError
 */
export function decodeHcl(bytes: Buffer, file: string): string {
  try {
    const text = decodeText(bytes);
    // With CR alone for line ends, the first comment would swallow the rest of the file.
    return text.includes('\n') ? text : text.replaceAll('\r', '\n');
  } catch (error) {
    throw error instanceof NotTextError ? new ConfigError(file, undefined, error.message) : error;
  }
}
