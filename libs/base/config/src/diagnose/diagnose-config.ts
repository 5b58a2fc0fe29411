import { systemClock } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';
import type { ListenerConfig, ServerConfig } from '../server-config/server-config.ts';
import { checkAdvertisedAddresses, checkListenAddresses } from './check-addresses.ts';
import { checkAuditFolders } from './check-audit.ts';
import { checkListenerTls } from './check-certificates.ts';
import { checkPidFile } from './check-pid-file.ts';
import { checkStorage } from './check-storage.ts';
import { fail, ok, warn } from './finding.ts';
import type { Finding } from './finding.ts';

const PARSE = 'Parse Configuration';

/**
 * Checks what a configuration asks of this machine, without starting a server and without changing anything: files,
 * certificates, addresses, storage. Listens for a moment on every address.
 *
 * @param clock tells which certificates have expired
 */
export async function diagnoseConfig(config: ServerConfig, clock: Clock = systemClock): Promise<readonly Finding[]> {
  const nowMs = clock.nowMs();
  const tcp = config.listeners.filter(({ socket }) => !socket);
  return [
    ...checkNotes(config),
    ...checkStorage(config.storage, config.apiAddr, nowMs),
    ...checkAuditFolders(config.auditLogFolders),
    ...checkPidFile(config.pidFile),
    ...checkAdvertisedAddresses({ ...config, listeners: tcp }),
    ...(await checkListenAddresses(tcp)),
    ...tcp.flatMap((listener) => checkListener(listener, nowMs)),
  ];
}

function checkNotes({ notes }: ServerConfig): readonly Finding[] {
  if (notes.length === 0) return [ok(PARSE, 'every key is known and in effect')];
  return notes.map(({ key, file, position, kind, reason, isProtection }) => {
    const where = `${file}:${String(position.line)}:${String(position.column)}`;
    if (isProtection) return fail(PARSE, `${where}: the protection "${key}" takes no effect`, reason ?? 'Remove it.');
    return kind === 'unknown'
      ? warn(PARSE, `${where}: "${key}" is unknown and ignored`, 'Check its spelling, or remove it.')
      : warn(PARSE, `${where}: "${key}" is not in effect`, reason ?? 'Do not rely on it.');
  });
}

function checkListener({ address, tls, forwardedFor }: ListenerConfig, nowMs: number): readonly Finding[] {
  const findings: Finding[] = [];
  if (tls) findings.push(...checkListenerTls(address, tls, nowMs));
  else
    findings.push(
      warn(
        'Check Listener TLS',
        `${address}: TLS is disabled, so tokens and secrets are sent unencrypted`,
        'Set tls_cert_file and tls_key_file, unless a proxy on this machine terminates TLS.',
      ),
    );
  if (forwardedFor?.authorizedCidrs.some((cidr) => cidr.endsWith('/0')))
    findings.push(
      warn(
        'Check Listener Proxies',
        `${address}: X-Forwarded-For is trusted from every client, so any client can forge its address`,
        'List only your proxies in x_forwarded_for_authorized_addrs.',
      ),
    );
  return findings;
}
