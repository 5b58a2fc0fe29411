import type { Finding, ServerConfig } from '@coffer/config';
import { sealEntropy, sealSettings } from '../settings/seal-settings.ts';
import { mistakesIn } from './storage-findings.ts';

const NAME = 'Check Seal';

/** What the server would refuse of its seals, or warn of. No key service is asked. */
export function sealFindings(
  { seals, entropy }: Pick<ServerConfig, 'seals' | 'entropy'>,
  env: Readonly<Record<string, string | undefined>>,
): readonly Finding[] {
  const cautions: Finding[] = [];
  const mistakes = mistakesIn(NAME, () => {
    const read = sealSettings(seals, env, (message, protection) => {
      cautions.push({ name: NAME, status: protection ? 'fail' : 'warn', message });
    });
    if (entropy) sealEntropy(entropy, read);
    if (read.length > 0)
      cautions.unshift({ name: NAME, status: 'ok', message: read.map(({ name }) => name).join(', ') });
  });
  return [...mistakes, ...cautions];
}
