import { commandOf, policyOf, quoted } from '../../../api/copies.ts';
import type { Copies } from '../../../api/copies.ts';
import type { KeyUse } from './transit-key.ts';

const plain = (name: string): string => `${name}="$${name.toUpperCase()}"`;
const encoded = (name: string): string => `${name}="$(printf %s "$${name.toUpperCase()}" | base64 | tr -d '\\n')"`;

/** The command for an operation with a key. It takes its input from shell variables. @param context in base64 */
export function copiesOfUse(path: string, use: KeyUse, signature: 'signature' | 'hmac', context?: string): Copies {
  const fields = {
    Encrypt: [encoded('plaintext')],
    Decrypt: [plain('ciphertext')],
    Sign: [encoded('input')],
    Verify: [encoded('input'), plain(signature)],
  }[use];
  if (context !== undefined) fields.push(quoted(`context=${context}`));
  const policy = policyOf(path, 'update');
  return {
    'Command line': [commandOf('write', [], path), ...fields].join(' '),
    ...(policy === undefined ? {} : { Policy: policy }),
  };
}
