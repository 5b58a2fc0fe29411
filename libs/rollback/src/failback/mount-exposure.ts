import type { MountEntry } from '@coffer/core-api';
import { storagePrefixOf } from '@coffer/core-mounts';
import { keyPages, parseFrozen } from '@coffer/core-records';
import { prefixOf } from '@coffer/core-router';
import type { CredentialFinder, EngineType } from '@coffer/sdk';
import { inTurns } from '../comparison/in-turns.ts';
import { storedTerm } from '../comparison/stored-term.ts';
import type { RollbackDeps } from '../rollback-deps.ts';
import type { Finding } from './finding.ts';

const KEYS_PER_PAGE = 1000;
const FINDINGS_MAX = 20;

/** Whether an engine says which of its records stand for credentials without a lease. */
export const declaresCredentials = (type: EngineType | undefined): boolean =>
  Object.values(type?.records ?? {}).some(({ credentials }) => credentials !== undefined);

function* findersOf({ table }: MountEntry, type: EngineType): Generator<readonly [string, CredentialFinder]> {
  const countsNewRecords = table === 'auth' && !declaresCredentials(type);
  for (const [prefix, { credentials, describe }] of Object.entries(type.records ?? {})) {
    if (credentials) yield [prefix, credentials];
    else if (countsNewRecords && describe)
      yield [prefix, ({ name, isNew }) => (isNew ? { text: prefix + name } : undefined)];
  }
}

/** The first of the credentials without a lease that a mount may have issued since a promotion. */
export async function mountFindings(
  { raft, barrier }: RollbackDeps,
  entry: MountEntry,
  type: EngineType | undefined,
  sharedTerm: number,
  nowMs: number,
): Promise<readonly Finding[]> {
  const [path, root] = [entry.namespace.path + prefixOf(entry), storagePrefixOf(entry)];
  if (!type) return [{ text: `whatever the plugin at ${path} has issued`, requests: [] }];
  const findings: Finding[] = [];
  for (const [prefix, find] of findersOf(entry, type))
    for await (const keys of keyPages(raft, root + prefix, KEYS_PER_PAGE))
      for await (const key of inTurns(keys)) {
        const found = await find({
          name: key.slice(root.length + prefix.length),
          isNew: ((await storedTerm(raft, key)) ?? 0) > sharedTerm,
          nowMs,
          read: async () => barrier.getParsed(key, parseFrozen),
        });
        if (!found) continue;
        const { text, revoke } = found;
        findings.push({
          text: `${text} in ${path}`,
          requests: revoke ? [{ ...revoke, path: path + revoke.path }] : [],
        });
        if (findings.length === FINDINGS_MAX) return findings;
      }
  return findings;
}
