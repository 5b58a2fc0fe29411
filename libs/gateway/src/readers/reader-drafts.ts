import { BoundedCache, Waves, systemClock, systemRandom } from '@coffer/kernel';
import type { ChangeTable } from '@coffer/core-pipeline/change-table';
import { Drafter } from '@coffer/core-pipeline/drafter';
import type { AnsweredDraft } from '@coffer/core-pipeline/drafter';
import { measureBody } from '../request-data.ts';
import { parseTarget } from '../request-path.ts';
import { LICENCES_BYTES_MAX } from './messages.ts';
import type { CommonAnswer, DraftInstruction, DraftLesson, DraftReport } from './messages.ts';
import { packDrafts } from './packed-drafts.ts';
import type { DraftOf } from './packed-drafts.ts';
import { readPlainWrite } from './plain-write.ts';
import type { PlainWrite } from './plain-write.ts';

export { Drafter };

/** A connection, as far as its write concerns it. */
export interface Writer {
  /** The request has to go the whole way. */
  passOnAsked(): void;
  /** @param text the whole answer, in letters of one byte each */
  answerAsked(text: string, isLast: boolean): void;
}

type Sender = Pick<DraftLesson, 'peer' | 'listener'>;

interface Licensed extends DraftLesson {
  readonly number: number;
  readonly drafter: Drafter;
}

interface UnderWay {
  readonly connection: number;
  readonly licensed: Licensed;
  /** See `DraftOrder`. */
  readonly rest: string;
  /** As it came: parsed, it may take twenty times as much. */
  readonly body: Buffer;
  /** Undefined: the client is gone. */
  writer: Writer | undefined;
  /** The main thread has shared what it will. */
  hasAsked: boolean;
  draft: AnsweredDraft | undefined;
  /** The main thread has the draft. */
  isReported: boolean;
}

/** Folders and addresses that are known for one shape. */
const LICENCES_MAX = 8;
/** Each holds its request and its draft: some 100 KB at most. More go the whole way, which counts their bytes. */
const UNDER_WAY_MAX = 256;
/** Longer requests are not looked at: a head and a body of the lean front. */
const REQUEST_BYTES_MAX = 20 * 1024;
/** Drafts in one batch of the store. More would gain little. */
const GROUP_MAX = 16;

/** A reader thread's part of writes: it reads them, drafts them, and answers when the main thread has committed. */
export class ReaderDrafts {
  readonly #changes: ChangeTable;
  readonly #wanted: () => void;
  /** By shape; the newest first. */
  readonly #licences = new BoundedCache<string, readonly Licensed[]>(LICENCES_BYTES_MAX, (all) =>
    all.reduce((sum, { bytes }) => sum + bytes, 0),
  );
  /** By connection. */
  readonly #underWay = new Map<number, UnderWay>();
  readonly #waves = new Waves();
  #lacking: DraftReport[] = [];

  /** @param wanted called when there is something to tell; `reports` is to follow soon */
  constructor(changes: ChangeTable, wanted: () => void) {
    this.#changes = changes;
    this.#wanted = wanted;
  }

  learn(licensed: Licensed): void {
    const { shape, peer, listener, folder } = licensed;
    const others = (this.#licences.get(shape) ?? []).filter(
      (known) => known.peer !== peer || known.listener !== listener || known.folder !== folder,
    );
    this.#licences.set(shape, [licensed, ...others].slice(0, LICENCES_MAX));
  }

  /** All licences, with their keys. */
  forget(): void {
    this.#licences.clear();
  }

  /**
   * Drafts a write that has a licence.
   *
   * @param piece begins a request
   * @returns false where that has to go the whole way; otherwise the writer hears later what becomes of it
   */
  begin(connection: number, writer: Writer, piece: Buffer, sender: Sender): boolean {
    const hasRoom = this.#underWay.size < UNDER_WAY_MAX && piece.length <= REQUEST_BYTES_MAX;
    const plain = hasRoom && this.#licences.count > 0 ? readPlainWrite(piece) : undefined;
    const found = plain && attempt(() => this.#licenceFor(plain, sender));
    if (!found) return false;
    const [licensed, rest] = found;
    const { body } = plain;
    const write = { connection, licensed, rest, body, writer, hasAsked: false, draft: undefined, isReported: false };
    this.#underWay.set(connection, write);
    this.#draftInTurn(write);
    return true;
  }

  /** @throws RequestError as the whole way */
  #licenceFor({ target, shape, body }: PlainWrite, sender: Sender): readonly [Licensed, rest: string] | undefined {
    const known = this.#licences.get(shape);
    if (!known) return undefined;
    const { path, query, redirect } = parseTarget(target);
    if (query || redirect !== undefined) return undefined;
    const nowMs = systemClock.nowMs();
    const licensed = known.find(
      ({ peer, listener, folder, basis }) =>
        peer === sender.peer &&
        listener === sender.listener &&
        path.startsWith(folder) &&
        this.#changes.holds(basis, nowMs),
    );
    return licensed && body.length <= licensed.bodyBytesMax ? [licensed, path.slice(licensed.restAt)] : undefined;
  }

  /** One may take a millisecond, and hundreds may come at once. So addresses take turns, and others get through. */
  #draftInTurn(write: UnderWay): void {
    const { connection, licensed, rest } = write;
    this.#waves.join(licensed.household, () => {
      const draft = write.writer && attempt(() => draftOf(write));
      if (draft === undefined || (draft === 'lacks' && write.hasAsked))
        return this.#end(connection)?.writer?.passOnAsked();
      if (draft === 'lacks') this.#lacking.push(['lacks', licensed.number, connection, rest]);
      else write.draft = draft;
      this.#wanted();
    });
  }

  /** What the main thread has not been told yet. The drafts of one licence go together. */
  reports(): DraftReport[] {
    const reports = this.#lacking;
    this.#lacking = [];
    const byLicence = new Map<number, DraftOf[]>();
    for (const [connection, write] of this.#underWay) {
      const { number } = write.licensed;
      if (!write.draft || write.isReported) continue;
      write.isReported = true;
      const drafts = byLicence.get(number) ?? [];
      byLicence.set(number, drafts);
      drafts.push([connection, write.draft]);
    }
    for (const [number, drafts] of byLicence)
      while (drafts.length > 0) reports.push(['drafted', number, packDrafts(drafts.splice(0, GROUP_MAX))]);
    return reports;
  }

  follow(message: DraftInstruction): void {
    if (message[0] === 'shared') {
      const [, connection] = message;
      const write = this.#underWay.get(connection);
      if (!write) return;
      write.hasAsked = true;
      this.#draftInTurn(write);
      return;
    }
    const [, connections, answer] = message;
    for (const connection of connections) {
      const write = this.#end(connection);
      if (!answer) write?.writer?.passOnAsked();
      else if (write?.draft) write.writer?.answerAsked(answerText(answer, write.draft.body), answer.isLast);
    }
  }

  /** A connection has ended. Its write keeps its place until it is over: else hang-ups would pile writes up. */
  closed(connection: number): void {
    const write = this.#underWay.get(connection);
    if (write) write.writer = undefined;
  }

  #end(connection: number): UnderWay | undefined {
    const write = this.#underWay.get(connection);
    this.#underWay.delete(connection);
    return write;
  }
}

/** @throws as `measureBody` and `Drafter.draft` */
function draftOf({ licensed, rest, body }: UnderWay): ReturnType<Drafter['draft']> {
  const head = { method: 'POST', headers: { 'content-type': licensed.contentType } };
  const data = measureBody(head, body, licensed.jsonLimits).parse();
  return licensed.drafter.draft({ requestId: systemRandom.uuid(), rest, data, nowMs: systemClock.nowMs() });
}

/** Undefined where it fails. The whole way meets the same failure, and tells it to the client or to the log. */
function attempt<T>(work: () => T): T | undefined {
  try {
    return work();
  } catch {
    return undefined;
  }
}

/** An answer without a body is one of 204, which has no length. */
function answerText({ beginning, end, body: failure }: CommonAnswer, own: string): string {
  const body = failure ?? own;
  if (body === '') return beginning + end;
  const length = Buffer.byteLength(body);
  const bytes = length === body.length ? body : Buffer.from(body).toString('latin1');
  return `${beginning}content-length: ${String(length)}\r\n${end}${bytes}`;
}
