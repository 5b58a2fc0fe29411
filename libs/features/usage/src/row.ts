/* The compact form of a tally's rows, in which they are counted, sorted and stored. */
import { partsOf, subjectOf } from './tally-row.ts';
import type { Facts, RowCounts, Tally, Use } from './tally-row.ts';

/** The facts in which the requests of one client differ most. Each is '' in a tally that lacks it. */
export interface Particulars {
  readonly path: string;
  readonly address: string;
  /** In decimal. */
  readonly version: string;
}

export interface RowKey extends Particulars {
  /** The subject and all other facts, as JSON. Many rows share it. */
  readonly context: string;
}

export interface Row extends RowKey, RowCounts {}

/** The order of rows. The addresses of one client and request are neighbours. */
export function compareRows(one: RowKey, other: RowKey): number {
  if (one.context !== other.context) return one.context < other.context ? -1 : 1;
  if (one.path !== other.path) return one.path < other.path ? -1 : 1;
  if (one.version !== other.version) return one.version < other.version ? -1 : 1;
  if (one.address !== other.address) return one.address < other.address ? -1 : 1;
  return 0;
}

/** The subject of a use without its path, which only that of a reader has. */
export const sharedSubjectOf = ({ tally, subject }: Use): string =>
  tally === 'readers' ? (partsOf(subject)[0] ?? '') : subject;

/** The reverse of `sharedSubjectOf`. */
export const subjectWith = (tally: Tally, sharedSubject: string, path: string): string =>
  tally === 'readers' ? subjectOf(sharedSubject, path) : sharedSubject;

export function contextOf(use: Use): string {
  const { facts } = use;
  const client = 'client' in facts && facts.client ? { ...facts.client, address: '' } : undefined;
  // An empty member keeps its place, so that equal facts have the same JSON in a segment and in a bucket.
  const path = 'path' in facts ? '' : undefined;
  return JSON.stringify([sharedSubjectOf(use), { ...facts, client, path, version: undefined }]);
}

/** Restores the subjects and facts of one tally's rows. Neighbours share a context, which it parses once. */
export class RowExpander<T extends Tally> {
  readonly #tally: T;
  #context = '';
  #subject = '';
  #facts: { readonly client?: object } = {};

  constructor(tally: T) {
    this.#tally = tally;
  }

  subjectOf({ context, path }: RowKey): string {
    this.#parse(context);
    return subjectWith(this.#tally, this.#subject, path);
  }

  factsOf({ context, path, address, version }: RowKey): Facts[T] {
    this.#parse(context);
    const { client } = this.#facts;
    const particulars = {
      ...(this.#tally !== 'roles' && { path }),
      ...(client && { client: { ...client, address } }),
      ...(version !== '' && { version: Number(version) }),
    };
    return { ...this.#facts, ...particulars } as Facts[T];
  }

  #parse(context: string): void {
    if (context === this.#context) return;
    [this.#subject, this.#facts] = JSON.parse(context) as [string, object];
    this.#context = context;
  }
}
