/**
 * Keeps all that the DER writer signs in a process, for `pki/linters-long.test.mjs`. Node loads it before the program, in each thread:
 * `--import=keep-signed.mjs?folder=FOLDER&by=NAME`. At the signature nothing is missed that no answer shows, and nothing is taken
 * that was only imported.
 */
import crypto from 'node:crypto';
import { appendFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { basename, join } from 'node:path';
import { threadId } from 'node:worker_threads';

const { folder, by } = Object.fromEntries(new URL(import.meta.url).searchParams);
const { sign } = crypto;

crypto.sign = (hash, content, ...rest) => {
  const signature = sign(hash, content, ...rest);
  // Tests, tokens and transit sign, too.
  if (new Error().stack.includes('signDer')) {
    const spec = globalThis.expect?.getState();
    const kept = {
      by: spec ? `${basename(spec.testPath)}: ${spec.currentTestName}` : by,
      content: Buffer.from(content).toString('base64'),
      signature: signature.toString('base64'),
    };
    appendFileSync(join(folder, `${process.pid}-${threadId}.jsonl`), `${JSON.stringify(kept)}\n`);
  }
  return signature;
};
syncBuiltinESMExports();
