/* How the findings in an audit log name paths and clients. */
import type { AuditEntry } from './audit-entry.ts';

const CLIENTS_MAX = 20;
const TEXT_LENGTH_MAX = 1000;

/** Old clients put tokens into paths, which Vault logs as they are. */
export const withoutTokens = (path: string): string =>
  path
    .slice(0, TEXT_LENGTH_MAX)
    .replace(/(auth\/token\/(?:lookup|renew|revoke|revoke-orphan)\/).+/, '$1(redacted)')
    .replaceAll(/\b(?:hv)?[sbr]\.[\w-]{24,}/g, '(redacted)');

/** Adds the entry's client, by its display name and address, unless the list has it or is full. */
export function addClient(clients: string[], { displayName, address }: AuditEntry): void {
  const client = [displayName.slice(0, TEXT_LENGTH_MAX), address].filter(Boolean).join(' from ');
  if (clients.length < CLIENTS_MAX && !clients.includes(client)) clients.push(client);
}
