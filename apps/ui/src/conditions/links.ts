import { trimNamespace } from '../api/namespace.ts';
import type { Condition } from './use-conditions.ts';

/** Matched against `CODE PATH`, in order. A group captures the name that the page takes. */
const SCREENS: readonly (readonly [pattern: RegExp, label: string, page: string])[] = [
  [/^\S+ sys\/sync\/destinations\/([^/]+\/[^/]+)/, 'View the destination', 'sync?destination='],
  [/^\S+ sys\/secrets\/rotations\//, 'View rotations', 'rotations'],
  [/^sync-/, 'View sync', 'sync'],
  [/^webhook-/, 'View webhooks', 'webhooks'],
  [/^(?:snapshot|backup|restore|takeover)\b/, 'View snapshots', 'snapshots'],
  [/^audit\b/, 'View audit devices', 'audit-devices'],
  [/^\S*quota/, 'View quotas', 'quotas'],
  [/^(?:replication|dr|primary|secondary)-/, 'View replication', 'replication'],
  [/^import-/, 'View the import', 'import'],
  [/^duplicate-entities /, 'View entities', 'identity'],
  [/^root-tokens /, 'View sessions', 'sessions'],
  [/^\S+ (?!sys\/)(.+\/)$/, 'View the mount', 'engine/'],
  [/^\S+ (?!sys\/)./, 'View mounts', 'engines'],
];

/** The screen of the affected object, in its namespace. @param mounts the paths of that namespace's mounts, if known */
export function screenOf(
  { code, namespace, path }: Pick<Condition, 'code' | 'namespace' | 'path'>,
  mounts: readonly string[],
): { readonly label: string; readonly href: string } | undefined {
  const subject = `${code} ${mounts.find((mount) => mount !== 'sys/' && path.startsWith(mount)) ?? path}`;
  const query = `namespace=${encodeURIComponent(trimNamespace(namespace) || 'root')}`;
  for (const [pattern, label, page] of SCREENS) {
    const match = pattern.exec(subject);
    const name = (match?.[1] ?? '').split('/').map(encodeURIComponent).join('/');
    if (match) return { label, href: `/ui/${page}${name}${page.includes('?') ? '&' : '?'}${query}` };
  }
  return undefined;
}

/** A page of the manual that each node serves. */
export const runbookUrl = (runbook: string): string => `/ui/docs/${runbook.replace('.md', '.html')}`;
