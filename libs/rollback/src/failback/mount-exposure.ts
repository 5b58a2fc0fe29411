import type { MountEntry } from '@coffer/core-api';
import { storagePrefixOf } from '@coffer/core-mounts';
import { keyPages, parseFrozen } from '@coffer/core-records';
import { prefixOf } from '@coffer/core-router';
import type { EngineType, LostWritesDeclaration } from '@coffer/sdk';
import { inTurns } from '../comparison/in-turns.ts';
import { storedTerm } from '../comparison/stored-term.ts';
import type { RollbackDeps } from '../rollback-deps.ts';
import type { Finding } from './finding.ts';

const KEYS_PER_PAGE = 1000;
const FINDINGS_MAX = 20;

type Finders = NonNullable<LostWritesDeclaration['credentials']>;

function findersOf({ table }: MountEntry, { lostWrites }: EngineType): Finders {
  if (lostWrites?.credentials || table !== 'auth') return lostWrites?.credentials ?? {};
  const finders: Record<string, Finders[string]> = {};
  for (const [prefix, describe] of Object.entries(lostWrites?.records ?? {}))
    if (describe) finders[prefix] = ({ name, isNew }) => (isNew ? { text: prefix + name } : undefined);
  return finders;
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
  for (const [prefix, find] of Object.entries(findersOf(entry, type)))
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
