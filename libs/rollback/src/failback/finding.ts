import type { RepeatRequest } from '@coffer/sdk';
import type { KnownLease, KnownToken } from './derived-tokens.ts';

/** A credential that may still work. */
export interface Finding {
  readonly text: string;
  /** What ends it, with paths from the root namespace. Empty if only an operator can tell. */
  readonly requests: readonly RepeatRequest[];
  /** The requests revoke only what belongs to the withdrawn access. */
  readonly isAttributed?: boolean;
  /** Of a service token. */
  readonly accessor?: string;
}

export const post = (path: string, body: RepeatRequest['body'] = {}): RepeatRequest => ({ method: 'POST', path, body });

export function tokenFinding({ type, accessor, saltedId: id, namespace: { path } }: KnownToken): Finding {
  if (type === 'batch')
    return { text: `batch token ${id}`, requests: [post(`${path}auth/token/revoke-batch`, { id })] };
  return { text: `token ${accessor}`, accessor, requests: [post(`${path}auth/token/revoke-accessor`, { accessor })] };
}

export const leaseFinding = ({ id, namespace }: KnownLease): Finding => ({
  text: `lease ${id}`,
  requests: [post(`${namespace.path}sys/leases/revoke`, { lease_id: id, sync: true })],
});

/** Users choose the names, and operators paste the command into a shell. */
const quoted = (word: string): string =>
  /^[\w./:=-]+$/.test(word) ? word : `'${word.replaceAll("'", String.raw`'\''`)}'`;

export function commandOf({ path, body = {} }: RepeatRequest): string {
  const fields = Object.entries(body).map(([name, value]) => `${name}=${String(value)}`);
  return ['coffer', 'write', ...(fields.length > 0 ? [] : ['-f']), path, ...fields].map(quoted).join(' ');
}
