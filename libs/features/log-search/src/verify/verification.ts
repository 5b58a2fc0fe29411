import type { AuditCoverage, ChainHead, ChainRecord } from '@coffer/core-api';
import type { NodePage } from '../search/node-streams.ts';
import { gapWith, gapsOf, tailProblem } from './chain-gaps.ts';
import type { KnownChain } from './chain-gaps.ts';
import { coverageProblems } from './coverage-problems.ts';
import { FINDINGS_MAX } from './line-checker.ts';
import type { BadLines, Evidence, Segment } from './line-checker.ts';
import { badLineProblem, inSequence, orderProblems } from './line-problems.ts';
import type { Located } from './line-problems.ts';
import { affects, nodeText, placeText } from './problem.ts';
import type { Problem } from './problem.ts';

export interface VerificationResult {
  /** Distinct authentic entries that were read. */
  readonly entries: number;
  readonly problems: readonly Problem[];
  /** What this run could not check. */
  readonly limits: readonly string[];
}

const TRUNCATED = 'too many audit files or faulty lines to check at once: choose a shorter period';
/** Of all nodes and files together. */
const TOTAL_FINDINGS_MAX = 4 * FINDINGS_MAX;

export const silentNode = (nodeId: string): Problem => ({
  type: 'unreadable',
  message: `node "${nodeId}" did not respond: requests that it served are missing`,
  nodeId,
});

/** Compares what was found in audit files with what must be there. */
export class Verification {
  readonly #coverage: AuditCoverage | undefined;
  readonly #device: string | undefined;
  /** By ID. */
  readonly #records: Map<string, ChainRecord>;
  readonly #segments: Located<Segment>[] = [];
  /** Nodes that share a file find the same lines. */
  readonly #badLines = new Map<string, Located<BadLines>>();
  /** By chain. */
  readonly #heads = new Map<string, ChainHead & { readonly nodeId: string }>();
  readonly #silent = new Set<string>();
  #headers = 0;
  #isTruncated = false;

  /**
   * @param coverage read before any file
   * @param device whose whole log is expected; undefined: only files of a client are checked
   */
  constructor(coverage: AuditCoverage | undefined, device: string | undefined) {
    this.#coverage = coverage;
    this.#device = device;
    this.#records = new Map(coverage?.chains.map((record) => [record.id, record]));
  }

  addPage({ nodeId, head, page, unsealedMs = 0 }: NodePage): void {
    // A node that has just restarted may not have reported yet that its former chains are over.
    for (const [id, record] of this.#records)
      if (record.nodeId === nodeId && record.endMs === undefined && record.startMs < unsealedMs)
        this.#records.set(id, { ...record, endMs: unsealedMs });
    if (head) this.#heads.set(head.id, { ...head, nodeId });
    if (!page) this.#silent.add(nodeId);
    if (page?.evidence) this.add(page.evidence, nodeId);
  }

  add({ segments, badLines, headers, isTruncated }: Evidence, nodeId?: string): void {
    const isFull = this.#segments.length + this.#badLines.size > TOTAL_FINDINGS_MAX;
    this.#isTruncated ||= isTruncated || isFull;
    if (isFull) return;
    this.#headers += headers;
    for (const segment of segments) this.#segments.push({ ...segment, nodeId });
    for (const bad of badLines) this.#badLines.set(JSON.stringify(bad), { ...bad, nodeId });
  }

  /** For a period, in milliseconds since 1970. */
  result(sinceMs?: number, untilMs?: number): VerificationResult {
    const bad = Map.groupBy(this.#badLines.values(), ({ field }) => field?.id);
    const chains = this.#chains();
    const results = [...chains].map(([id, chain]) => this.#check(chain, bad.get(id) ?? []));
    const chainedSinceMs = this.#coverage?.chains[0]?.startMs ?? Infinity;
    const strays = [...this.#badLines.values()].filter(({ field }) => !field || !chains.has(field.id));
    const problems: Problem[] = [
      ...[...this.#silent].map(silentNode),
      ...(this.#isTruncated ? [{ type: 'unreadable', message: TRUNCATED } as const] : []),
      ...(this.#device === undefined ? [] : coverageProblems(this.#coverage, this.#device, sinceMs)),
      ...results.flatMap((result) => result.problems),
      ...strays.map((lines) => badLineProblem(lines, false, chainedSinceMs)),
    ];
    const headers = `changes to the text before the entry, such as a syslog header, on ${String(this.#headers)} lines`;
    return {
      entries: results.reduce((sum, { entries }) => sum + entries, 0),
      problems: problems.filter((problem) => affects(problem, sinceMs, untilMs)),
      limits: [...results.flatMap(({ limits }) => limits), ...(this.#headers > 0 ? [headers] : [])],
    };
  }

  /** Those that were found or are expected, by ID. */
  #chains(): ReadonlyMap<string, KnownChain> {
    const found = Map.groupBy(this.#segments.sort(inSequence), ({ first }) => first.id);
    const records = this.#records;
    const expected = this.#expected([...records.values()], found).map(({ id }) => id);
    return new Map(
      [...expected, ...this.#heads.keys(), ...found.keys()].map((id) => {
        const [record, head] = [records.get(id), this.#heads.get(id)];
        const unrecorded = head ? `node "${head.nodeId}"` : `chain ${id}`;
        const writer = record ? nodeText(record, this.#coverage?.site) : unrecorded;
        return [id, { writer, record, head, segments: found.get(id) ?? [] }];
      }),
    );
  }

  /** All of the device; in a client's files, those of a node that lie between two that were found. */
  #expected(records: readonly ChainRecord[], found: ReadonlyMap<string, unknown>): readonly ChainRecord[] {
    if (this.#device !== undefined) {
      const sinceMs = this.#coverage?.devices.find(({ path }) => path === this.#device)?.sinceMs ?? 0;
      return records.filter(({ device, endMs = Infinity }) => device === this.#device && endMs > sinceMs);
    }
    const logs = Map.groupBy(records, ({ site, nodeId, device }) => JSON.stringify([site.id, nodeId, device]));
    const isFound = ({ id }: ChainRecord): boolean => found.has(id);
    return [...logs.values()].flatMap((log) => log.slice(log.findIndex(isFound), log.findLastIndex(isFound) + 1));
  }

  #check(chain: KnownChain, altered: readonly Located<BadLines>[]): VerificationResult {
    const { gaps, entries, last } = gapsOf(chain);
    const unexplained = new Set(gaps);
    const problems = altered.map((bad) => {
      const seq = bad.field?.seq ?? 0;
      const gap = gapWith(gaps, seq);
      const problem = badLineProblem(bad, !gap && seq <= (last?.last.seq ?? 0), 0);
      // An altered line is not reported as a gap besides.
      if (!gap || gap.firstSeq !== gap.lastSeq) return problem;
      unexplained.delete(gap);
      return { ...problem, fromMs: gap.fromMs, toMs: gap.toMs };
    });
    const disorder = [...Map.groupBy(chain.segments, ({ nodeId }) => nodeId).values()].flatMap(orderProblems);
    const distinct = new Map(disorder.map((one) => [JSON.stringify([one.type, one.file, one.line]), one]));
    const all = [...problems, ...unexplained, ...distinct.values()];
    const tail = tailProblem(chain, last);
    if (!tail) return { entries, problems: all, limits: [] };
    if (!last || this.#expectsEnd(chain)) return { entries, problems: [...all, tail], limits: [] };
    return {
      entries,
      problems: all,
      limits: [`the loss of entries of ${chain.writer} after ${placeText(tail)}, which is not a final entry`],
    };
  }

  /** Not of a chain that may be growing where this run does not look. */
  #expectsEnd({ record, head }: KnownChain): boolean {
    if (head) return true;
    return this.#device === undefined ? record?.endMs !== undefined : record?.device === this.#device;
  }
}
