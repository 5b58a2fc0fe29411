import { appendFile, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { AuditCoverage } from '@coffer/core-api';
import { emptyCoverage } from '@coffer/core-audit';
import { ChainKey, HashChain, JSON_FIELD, inertJson } from '@coffer/core-audit/log-format';
import { systemRandom } from '@coffer/kernel';

/** An entry of a request that began so many seconds after 2026 did. */
export function entryAt(
  second: number,
  {
    auth,
    request,
    ...more
  }: { readonly auth?: object; readonly request?: object; readonly [member: string]: unknown } = {},
): Record<string, unknown> {
  return {
    time: timeAt(second),
    type: 'response',
    auth: { accessor: 'hmac-sha256:aa', display_name: 'ann', entity_id: 'e-1', ...auth },
    request: {
      id: `r-${String(second)}`,
      operation: 'read',
      mount_point: 'secret/',
      namespace: { id: 'root' },
      path: 'secret/data/app',
      remote_address: '10.0.0.1',
      ...request,
    },
    ...more,
  };
}

export const timeAt = (second: number): string => new Date(Date.UTC(2026, 0, 1, 0, 0, second)).toISOString();

/** A folder for the files of a test. */
export async function logFolder() {
  const folder = await mkdtemp(join(tmpdir(), 'coffer-audit-search-'));
  const path = (name: string): string => join(folder, name);
  const chain = new HashChain(new ChainKey(new Uint8Array(32)), JSON_FIELD, systemRandom, 0);
  const coverage: AuditCoverage = {
    ...emptyCoverage({ id: '' }, 0),
    devices: [{ path: 'file/', id: '', sinceMs: Date.parse(timeAt(0)), reason: 'enabled' }],
  };
  return {
    /** The part of `AuditLogs` that describes the chain of the appended entries. */
    chained: {
      chainKeys: () => [{ key: new Uint8Array(32), validUntilMs: Infinity }],
      head: () => Promise.resolve(chain.head.seq === 0 ? undefined : chain.head),
      coverage: () => Promise.resolve(coverage),
    },
    path,
    append: (name: string, ...entries: readonly object[]): Promise<void> =>
      appendFile(
        path(name),
        entries
          .map(
            (entry) =>
              `${chain.append(inertJson(entry), Date.parse((entry as { time?: string }).time ?? timeAt(0)))}\n`,
          )
          .join(''),
      ),
    close: (): Promise<void> => rm(folder, { recursive: true }),
  };
}
