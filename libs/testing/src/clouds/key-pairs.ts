import { execFileSync } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export interface Pair {
  readonly publicKey: KeyObject;
  readonly privateKey: KeyObject;
  readonly bits: number;
}

export const newPair = (bits: number): Pair => ({
  bits,
  ...(bits > 521
    ? generateKeyPairSync('rsa', { modulusLength: bits })
    : generateKeyPairSync('ec', { namedCurve: `P-${String(bits)}` })),
});

/** `node:crypto` cannot sign a digest. */
export function signDigest({ privateKey }: Pair, digest: Buffer, hash: string, isPss: boolean): Buffer {
  const folder = mkdtempSync(join(tmpdir(), 'coffer-kms-'));
  try {
    writeFileSync(join(folder, 'key'), privateKey.export({ format: 'pem', type: 'pkcs8' }));
    const options = [`digest:${hash}`, ...(isPss ? ['rsa_padding_mode:pss', 'rsa_pss_saltlen:digest'] : [])];
    const args = ['pkeyutl', '-sign', '-inkey', 'key', ...options.flatMap((option) => ['-pkeyopt', option])];
    return execFileSync('openssl', args, { cwd: folder, input: digest });
  } finally {
    rmSync(folder, { recursive: true });
  }
}
