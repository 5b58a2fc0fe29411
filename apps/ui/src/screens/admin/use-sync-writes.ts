import { useQueryClient } from '@tanstack/react-query';
import { callText } from '../../api/call.ts';
import type { CallOptions } from '../../api/call.ts';
import { readAccess } from '../../api/capabilities.ts';
import { checkedWrite, confirmBlindWrite } from '../../api/preconditions.ts';
import { FOLDER, readDestination } from './sync-status.ts';

/** The server syncs in the background, and usually has a result by then. */
const RESULT_MS = 2500;

interface SyncWrites {
  /** @param path below `sys/sync/destinations/` */
  readonly send: (method: 'POST' | 'PATCH' | 'DELETE', path: string, sent: CallOptions) => Promise<void>;
  /** Changes only these fields of a destination. Without any, the server just retries its secrets. */
  readonly update: (id: string, body: object) => Promise<void>;
}

export function useSyncWrites(): SyncWrites {
  const queries = useQueryClient();
  const send: SyncWrites['send'] = async (method, path, sent) => {
    await callText(method, FOLDER + path, { ...sent, template: `${FOLDER}{path}` });
    setTimeout(() => void queries.refetchQueries({ queryKey: ['sync'], type: 'active' }), RESULT_MS);
  };
  const update: SyncWrites['update'] = async (id, body) => {
    const { may } = await readAccess(queries, [FOLDER + id]);
    if (may(FOLDER + id, 'patch')) return send('PATCH', id, { body });
    const write = (): Promise<void> => send('POST', id, { body });
    // A POST would recreate a destination that somebody has just deleted.
    if (may(FOLDER + id, 'read')) return checkedWrite(() => readDestination(id), write);
    const names = Object.keys(body);
    if (names.length > 0) await confirmBlindWrite(FOLDER + id, names);
    return write();
  };
  return { send, update };
}
