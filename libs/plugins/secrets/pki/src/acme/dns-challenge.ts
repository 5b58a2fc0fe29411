import { createHash } from 'node:crypto';
import { recordsOf } from './dns-records.ts';
import { hostOf } from './identifiers.ts';
import { AcmeProblem } from './problem.ts';
import { authorizationText } from './proof.ts';
import type { ProofCheck } from './proof.ts';

/** A record below the name (RFC 8555, section 8.4). */
export const checkDns: ProofCheck = async (proof, config, signal) => {
  const name = `_acme-challenge.${hostOf(proof.identifier)}`;
  const expected = createHash('sha256').update(authorizationText(proof)).digest('base64url');
  const records = await textsAt(name, config.dns_resolver, signal);
  if (!records.includes(expected))
    throw new AcmeProblem(
      'incorrectResponse',
      `none of the ${String(records.length)} TXT records at ${name} matches the challenge`,
    );
};

async function textsAt(name: string, resolver: string, signal: AbortSignal): Promise<readonly string[]> {
  try {
    return await recordsOf(name, 'TXT', resolver, signal);
  } catch (error) {
    const { code = 'no response' } = error as NodeJS.ErrnoException;
    throw new AcmeProblem('dns', `no TXT record was found at ${name}: ${code}`, { cause: error });
  }
}
