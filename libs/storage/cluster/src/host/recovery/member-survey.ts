import type { NodeAddress } from '@coffer/storage';

/** Where a log ends. */
export interface LogEnd {
  readonly term: number;
  readonly index: number;
}

/** What a running node says of itself. It proves nothing, so it may stop a recovery and never allows one. */
export interface Witness {
  readonly nodeId: string;
  readonly clusterId: string;
  /** The active node, as far as it knows one: itself, or the one that it follows. */
  readonly leaderId?: string;
  readonly logEnd?: LogEnd;
}

/** What came of asking the other nodes. */
export interface Survey {
  readonly witnesses: readonly Witness[];
  /** Members at whose addresses a server runs that could not be asked, such as for its certificate. */
  readonly unclear: readonly { readonly nodeId: string; readonly reason: string }[];
}

/** Asks these members, and any other node that it can find. Takes seconds at most, and never fails. */
export type AskMembers = (members: readonly NodeAddress[]) => Promise<Survey>;

/** The recovery that `raft/peers.json` asks for. */
export interface PlannedRecovery {
  readonly clusterId: string;
  readonly logEnd: LogEnd;
  /** The ids in the file. */
  readonly named: ReadonlySet<string>;
  /** Those of them that are to vote. */
  readonly voters: ReadonlySet<string>;
}

const isNewer = (one: LogEnd, other: LogEnd): boolean =>
  one.term > other.term || (one.term === other.term && one.index > other.index);

const shown = ({ term, index }: LogEnd): string => `term ${String(term)}, index ${String(index)}`;

/** Why the recovery may lose acknowledged writes, or leave two clusters; empty where nothing speaks against it. */
export function objectionsTo({ clusterId, logEnd, named, voters }: PlannedRecovery, survey: Survey): readonly string[] {
  const witnesses = survey.witnesses.filter((witness) => witness.clusterId === clusterId);
  // The first leader needs all voters of the file, so the newest log among those counts.
  const kept = witnesses
    .flatMap((witness) => (voters.has(witness.nodeId) && witness.logEnd ? [witness.logEnd] : []))
    .reduce((newest, end) => (isNewer(end, newest) ? end : newest), logEnd);
  const leaders = new Set(witnesses.flatMap(({ leaderId }) => (leaderId === undefined ? [] : [leaderId])));
  const leftOut = ({ nodeId }: { readonly nodeId: string }): boolean => !named.has(nodeId);
  return [
    ...[...leaders].filter((id) => !named.has(id)).map((id) => `"${id}" is the active node of a running cluster`),
    ...witnesses
      // A non-voter of the file that follows a leader has its log from there.
      .filter((witness) => leftOut(witness) || witness.leaderId === undefined)
      .flatMap(({ nodeId, logEnd: end }) => {
        if (!end || !isNewer(end, kept)) return [];
        const role = named.has(nodeId) ? ', and would not be a voter' : '';
        return [`"${nodeId}" has a newer log (${shown(end)}; here ${shown(kept)})${role}`];
      }),
    ...survey.unclear
      .filter(leftOut)
      .map(
        ({ nodeId, reason }) => `a server is running at the address of "${nodeId}", but querying it failed (${reason})`,
      ),
  ];
}
