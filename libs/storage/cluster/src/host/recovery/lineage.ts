import { createHash } from 'node:crypto';
import type { Recovery } from '../../disk/identity.ts';
import type { LevelDisk } from '../../disk/level-disk.ts';

/*
 * A lineage is a list of members, with the changes that these agreed on since. `raft/peers.json` begins one, without
 * the consent of the members that it leaves out. Nodes of two lineages refuse each other (`sameLineage`): a node with
 * the old list would help to a majority that is none by that list, and what such a majority acknowledges can be lost.
 *
 * Survivors find each other though each follows its own copy of the file and asks nobody. The lineage is named after
 * what they share: the ids and votes in the file, and the lineage that they come from. The latter tells a second
 * recovery from the first when people use the same file again. Addresses do not count, since two copies may write one
 * differently.
 *
 * A recovery that came to nothing on a disk is as if it had not been: the next one begins with the members that it
 * replaced. Else a file with a mistake that reached one of two nodes would part them for good. It came to nothing if
 * the log ends where the recovery found it. A leader begins with an entry of its own term and commits nothing before
 * that one, and terms after a recovery are higher than all before (`LevelDisk.recover`). So a log with the same end
 * holds nothing of the lineage, and its node confirmed nothing there. If the same file comes again, the node is what it
 * was: a member that is behind.
 *
 * Nodes still refuse each other if one went on without the other since an earlier recovery, though one file names both.
 * Their logs may contradict each other, and an election would choose by chance. People choose: they name one side
 * alone, and the other joins with empty folders.
 */

/** What a recovery of this disk would begin with. */
export function beforeRecovery({ identity, members, log }: Pick<LevelDisk, 'identity' | 'members' | 'log'>): Recovery {
  const lastIndex = log.lastIndex();
  const lastTerm = log.term(lastIndex) ?? 0;
  const last = identity?.recovery;
  const cameToNothing = last?.lastIndex === lastIndex && last.lastTerm === lastTerm;
  return { former: cameToNothing ? last.former : members, lastIndex, lastTerm };
}

/** The name of the lineage that begins with these members after a former one. */
export function lineageAfter(
  former: string | undefined,
  peers: readonly { readonly id: string; readonly nonVoter: boolean }[],
): string {
  const named = peers.map(({ id, nonVoter }) => JSON.stringify([id, nonVoter])).sort();
  return createHash('sha256')
    .update([former ?? '', ...named].join('\n'))
    .digest('hex')
    .slice(0, 32);
}
