import type { Access } from '../../api/capabilities.ts';

/** Why a list shows only the name of an entry. */
export function unreadReason({ requires }: Access, path: string): string {
  const conditions = requires(path, 'read');
  return conditions.length > 0 ? `Reading needs ${conditions.join(' and ')}` : 'No permission to read';
}
