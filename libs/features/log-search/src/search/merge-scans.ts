import type { FoundLine, LogPlace, Scan } from './scan-logs.work.ts';

/** What the files of one node gave. */
export interface NodeScan {
  readonly nodeId: string;
  readonly scan: Scan;
}

export interface MergedScans {
  /** The newest first. */
  readonly found: readonly (FoundLine & { readonly nodeId: string })[];
  /** Where each node goes on; null: nothing is left there. */
  readonly places: Readonly<Record<string, LogPlace | null>>;
  /** All that is later was looked at on each node; undefined where nothing is left on any. */
  readonly reachedMs: number | undefined;
}

class Row {
  readonly nodeId: string;
  readonly #scan: Scan;
  #taken = 0;

  constructor({ nodeId, scan }: NodeScan) {
    this.nodeId = nodeId;
    this.#scan = scan;
  }

  get first(): FoundLine | undefined {
    return this.#scan.found[this.#taken];
  }

  /** Nodes on one machine may write to one file, and each of them finds its lines. */
  take({ here }: FoundLine): void {
    if (this.first?.here.file === here.file && this.first.here.end === here.end) this.#taken++;
  }

  /** What is still unknown here is no later; undefined where all is known. */
  get unknownMs(): number | undefined {
    return this.#scan.next && (this.#scan.reachedMs ?? Infinity);
  }

  get place(): LogPlace | null {
    return this.first?.here ?? this.#scan.next ?? null;
  }

  get reachedMs(): number {
    return this.first?.timeMs ?? this.unknownMs ?? -Infinity;
  }
}

/**
 * One list of those of all nodes. An entry waits for the next page where another node has not been searched as far
 * back: so none comes later that is newer.
 */
export function mergeScans(scans: readonly NodeScan[], limit: number): MergedScans {
  const rows = scans.map((scan) => new Row(scan));
  const found: (FoundLine & { readonly nodeId: string })[] = [];
  while (found.length < limit) {
    let newest: Row | undefined;
    for (const row of rows) if ((row.first?.timeMs ?? -1) > (newest?.first?.timeMs ?? -1)) newest = row;
    const line = newest?.first;
    if (!newest || !line) break;
    if (rows.some((row) => !row.first && (row.unknownMs ?? -Infinity) > line.timeMs)) break;
    found.push({ ...line, nodeId: newest.nodeId });
    for (const row of rows) row.take(line);
  }
  const reachedMs = Math.max(...rows.map((row) => row.reachedMs));
  return {
    found,
    places: Object.fromEntries(rows.map(({ nodeId, place }) => [nodeId, place])),
    reachedMs: reachedMs === -Infinity ? undefined : reachedMs,
  };
}
