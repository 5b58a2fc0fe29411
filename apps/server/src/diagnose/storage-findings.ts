import { ConfigError } from '@coffer/config';
import type { Finding, ServerConfig } from '@coffer/config';
import { StorageError } from '@coffer/storage';
import { connectionCautions } from '../settings/connection-caution.ts';
import { discoveryOf } from '../settings/load-settings.ts';
import { remoteSettings } from '../settings/remote-settings.ts';
import { FlagError } from '../settings/server-flags.ts';
import { requireStatedTls } from '../settings/unstated-tls.ts';

type Environment = Readonly<Record<string, string | undefined>>;

/** What the server itself would refuse or warn of when it opens its storage; nothing is opened, made or asked. */
export function storageFindings(
  { storage, haStorage }: Pick<ServerConfig, 'storage' | 'haStorage'>,
  env: Environment,
): readonly Finding[] {
  if (storage.kind === 'inmem') return [];
  if (storage.kind === 'raft') {
    return storage.retryJoin.flatMap(({ autoJoin }) =>
      autoJoin ? mistakesIn('Check Raft Joining', () => void discoveryOf(autoJoin)) : [],
    );
  }
  const name = 'Check Storage';
  const cautions: Finding[] = [];
  const mistakes = mistakesIn(name, () => {
    for (const message of connectionCautions(remoteSettings(storage, haStorage, env), env))
      cautions.push({ name, status: 'warn', message, advice: adviceFor(message) });
    requireStatedTls({ storage, haStorage }, env);
  });
  return [...mistakes, ...cautions];
}

const adviceFor = (caution: string): string =>
  caution.startsWith('connection_url:')
    ? 'Remove the parameter.'
    : 'Enable TLS on the database, and verify its certificate.';

/** What a step of the start refuses of the configuration. */
export function mistakesIn(name: string, run: () => void): readonly Finding[] {
  try {
    run();
    return [];
  } catch (error) {
    if (!(error instanceof ConfigError || error instanceof FlagError || error instanceof StorageError)) throw error;
    return [{ name, status: 'fail', message: error.message, advice: 'Correct it, and try again.' }];
  }
}
