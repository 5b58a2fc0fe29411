import { isUtf8 } from 'node:buffer';
import type { NamespaceRef } from '@coffer/sdk';

/** Stands for a namespace that this node does not know; `path` is what the client named. */
export const nowhere = (path: string): NamespaceRef => ({ id: '', path });

export const isNowhere = ({ id }: NamespaceRef): boolean => id === '';

/** Whether a namespace is another one, or lies below it. */
export const isWithin = (inner: NamespaceRef, outer: NamespaceRef): boolean => inner.path.startsWith(outer.path);

/**
 * The text of an `X-Vault-Namespace` header, which Node gives as one character per byte. Clients send UTF-8; what is
 * not valid UTF-8 is taken as Latin-1, which Python's clients send.
 */
export function decodeNamespaceHeader(raw: string): string {
  if (!/[\x80-\xff]/.test(raw)) return raw;
  const bytes = Buffer.from(raw, 'latin1');
  return isUtf8(bytes) ? bytes.toString('utf8') : raw;
}

/**
 * The path that `X-Vault-Namespace` names. As Vault takes it, `/`, `root` and `root/` are the root, and the slash at
 * the end may be missing.
 */
export function namespacePathOf(header: string): string {
  const path = header.startsWith('/') ? header.slice(1) : header;
  if (path === '' || path === 'root' || path === 'root/') return '';
  return path.endsWith('/') ? path : `${path}/`;
}
