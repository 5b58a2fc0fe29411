import { LEFTOVERS_PATH } from '@coffer/core-records';
import type { Log } from '@coffer/kernel';
import type { LostObject } from '@coffer/sdk';
import { isRevocation } from './revocation-plan.ts';
import type { KeptEntry } from './run-keepers.ts';

const LOGGED_PER_KIND = 5000;
const NAMED_PER_KIND = 3;
/** Proxies reject responses with over 4 KiB of headers. */
const LIST_LENGTH_MAX = 900;
const EXTERNAL_LENGTH_MAX = 600;

const UNDONE = 'The restore undid these revocations. Repeat them';
const MAY_BE_UNDONE =
  'These are valid now, and were not in the replaced data. They may only be newer than it, so revoke just those that ' +
  'the audit log shows as revoked';

type Kinds = Map<string, { count: number; readonly names: string[] }>;

/** @returns whether the object is to be logged */
function tally(kinds: Kinds, kind: string, name: string): boolean {
  const found = kinds.get(kind) ?? { count: 0, names: [] };
  kinds.set(kind, found);
  if (++found.count <= NAMED_PER_KIND) found.names.push(name);
  return found.count <= LOGGED_PER_KIND;
}

function listOf(kinds: Kinds, lengthMax: number, namesMax = NAMED_PER_KIND): string {
  const texts = [...kinds].map(([kind, { count, names }]) => {
    const shown = [...names.slice(0, namesMax), ...(count > namesMax ? ['...'] : [])];
    return `${String(count)} ${kind}${namesMax > 0 ? ` (${shown.join(', ')})` : ''}`;
  });
  const list = texts.join('; ');
  return list.length <= lengthMax || namesMax === 0 ? list : listOf(kinds, lengthMax, namesMax - 1);
}

/** Returns how an object is reported if the restore neither keeps nor repeats it. Undefined stands for mere data. */
export function undoneAs(object: LostObject): 'not_repeated' | 'rolled_back' | 'left_behind' | undefined {
  if (object.impact === 'external') return 'left_behind';
  if (object.impact !== 'access') return undefined;
  return isRevocation(object) ? 'not_repeated' : 'rolled_back';
}

/** Logs what a restore undoes, and sums it up in a warning that fits an HTTP header. */
export class UndoneSummary {
  readonly #log: Pick<Log, 'info' | 'warn'>;
  readonly #mayBeNewer: boolean;
  readonly #kinds: Kinds = new Map();
  readonly #rolledBack: Kinds = new Map();
  readonly #external: Kinds = new Map();
  readonly #unknown = new Set<string>();
  #unclassified = 0;
  #isRollbackPartial = false;

  /** @param mayBeNewer the snapshot may have credentials that the replaced data never had */
  constructor(log: Pick<Log, 'info' | 'warn'>, mayBeNewer = false) {
    this.#log = log;
    this.#mayBeNewer = mayBeNewer;
  }

  add(object: LostObject, place: Record<'namespace' | 'mount', string>): void {
    const { impact, change, type, name, details, remedy } = object;
    const [kind, mount] = [`${change} ${type}`, place.namespace + place.mount];
    const fields = { kind, mount, object: name, ...(details && { details: JSON.stringify(details) }) };
    if (impact === 'review' && ++this.#unclassified <= LOGGED_PER_KIND)
      this.#log.warn('the restore undoes a change that may restrict access', fields);
    const outcome = undoneAs(object);
    if (outcome === 'left_behind' && tally(this.#external, kind, `${mount} ${name}`))
      this.#log.warn('the restore undoes the record of a change in another system', { ...fields, remedy });
    const withdrawals = outcome === 'not_repeated' ? this.#kinds : this.#rolledBack;
    if (impact === 'access' && tally(withdrawals, kind, `${mount} ${name}`))
      this.#log.warn('the restore undoes a withdrawal of access', fields);
  }

  logKept(kept: readonly KeptEntry[]): void {
    const kinds: Kinds = new Map();
    for (const { type, namespace, mount, name } of kept)
      if (tally(kinds, type, name))
        this.#log.info('the restore keeps what another system depends on', {
          kind: type,
          mount: namespace + mount,
          object: name,
        });
  }

  addUnknown(reason: string): void {
    this.#unknown.add(reason);
  }

  /** Not all bulk records were compared. None of them ends a credential. */
  notePartialRollback(): void {
    this.#isRollbackPartial = true;
  }

  /** Of the revocations that the restore undoes, by kind. */
  get counts(): Record<string, number> {
    return Object.fromEntries([...this.#kinds].map(([kind, { count }]) => [kind, count]));
  }

  get hasUnknown(): boolean {
    return this.#unknown.size > 0;
  }

  /** In printable ASCII. Undefined if the restore is known to need no action. */
  get warning(): string | undefined {
    const unknown = [...this.#unknown];
    const sentences = [];
    if (this.#kinds.size > 0)
      sentences.push(`${this.#mayBeNewer ? MAY_BE_UNDONE : UNDONE}: ${listOf(this.#kinds, LIST_LENGTH_MAX)}.`);
    if (unknown.length > 0)
      sentences.push(
        `Whether the restore undid ${sentences.length > 0 ? 'more' : 'any'} revocations is unknown: ${unknown.join('; ')}.`,
      );
    if (this.#rolledBack.size > 0) sentences.push(`Rolled back: ${listOf(this.#rolledBack, LIST_LENGTH_MAX)}.`);
    if (this.#isRollbackPartial) sentences.push('More secrets were rolled back than could be listed.');
    if (this.#external.size > 0)
      sentences.push(
        `These stay in other systems, and are listed in ${LEFTOVERS_PATH}: ${listOf(this.#external, EXTERNAL_LENGTH_MAX)}.`,
      );
    if (this.#kinds.size + this.#rolledBack.size > 0)
      sentences.push(`The active node's log lists up to ${String(LOGGED_PER_KIND)} of each kind.`);
    return sentences.join(' ').replace(/[^ -~]/gu, '?') || undefined;
  }
}
