/*
 * Two editors type, change tabs, save and discard in any order, while a third party deletes and recreates the secret.
 * Any step of the other editor may also fall between two requests of a save.
 */
import type { Values } from '@coffer/secret-files';
import { ApiError } from '../api/api-error.ts';
import { changedFields } from '../api/conflict.ts';
import { numbers } from '../editor/numbers.fixture.ts';
import { loadValues, saveDraft } from './save-draft.ts';
import type { SecretStore } from './save-draft.ts';
import {
  absent,
  beginDraft,
  conflictingKeys,
  editedKeys,
  jsonOf,
  withEdit,
  withJson,
  withoutEdit,
} from './secret-draft.ts';
import type { SecretDraft, Snapshot } from './secret-draft.ts';

const KEYS = ['A', 'B', 'C'];
const SEEDS = 150;
const STEPS = 60;

type Next = (below: number) => number;

const mismatch = (): ApiError => new ApiError(400, 'changed', [{ type: 'cas-mismatch' }]);

/** One secret, with the server's conditions for a write. */
class Server {
  readonly #isVersioned: boolean;
  /** By version. A deleted one is undefined. */
  #versions = new Map<number, { readonly values: Values; readonly writtenAt: string } | undefined>();
  #latest = 0;
  #writes = 0;

  constructor(isVersioned: boolean) {
    this.#isVersioned = isVersioned;
    this.put({ A: 'first', B: 'first' });
  }

  get values(): Values {
    return this.#versions.get(this.#latest)?.values ?? {};
  }

  put(values: Values): number {
    if (this.#isVersioned) this.#latest++;
    this.#versions.set(this.#latest, { values, writtenAt: String(++this.#writes) });
    return this.#latest;
  }

  delete(): void {
    this.#versions.set(this.#latest, undefined);
  }

  /** The next version has the number 1 again. */
  recreate(values: Values): void {
    this.#versions = new Map();
    this.#latest = 0;
    this.put(values);
  }

  read(version = this.#latest): Snapshot {
    const found = this.#versions.get(version);
    if (!found) return absent(version, 'absent');
    const { values } = found;
    const writtenAt = this.#isVersioned ? found.writtenAt : undefined;
    return { exists: true, version, writtenAt, names: Object.keys(values), values, etag: found.writtenAt };
  }

  head(): Snapshot {
    const latest = this.read();
    return latest.exists ? { ...latest, values: undefined, etag: undefined } : absent(latest.version);
  }

  patched(patch: Values, cas: number): Values {
    if (!this.read().exists) throw new ApiError(404, 'Not Found');
    if (cas !== this.#latest) throw mismatch();
    return Object.fromEntries(Object.entries({ ...this.values, ...patch }).filter(([, value]) => value !== null));
  }

  replaced(json: string, { version, etag }: Snapshot): Values {
    if (version !== this.#latest || (etag !== undefined && etag !== this.read().etag)) throw mismatch();
    return JSON.parse(json) as Values;
  }
}

interface Rights {
  readonly isVersioned: boolean;
  readonly mayRead: boolean;
  readonly mayPatch: boolean;
}

/** A user. It knows what it has typed and been shown from its own actions, and not from the model. */
class Editor {
  readonly #server: Server;
  readonly #rights: Rights;
  readonly #next: Next;
  readonly #counts: Map<string, number>;
  #draft: SecretDraft | undefined;
  #isJson = false;
  /** Undefined removes a key. */
  #typed = new Map<string, string | undefined>();
  /** The stored value of each key that the user knowingly replaces. */
  #seen: Record<string, unknown> = {};
  /** The stored values when the last read was served. */
  #lastRead: Values = {};
  /** The stored values that the notice of the last conflict was about. */
  #noticed: Values = {};
  isBusy = false;
  meanwhile: () => Promise<void> = () => Promise.resolve();

  constructor(server: Server, rights: Rights, next: Next, counts: Map<string, number>) {
    this.#server = server;
    this.#rights = rights;
    this.#next = next;
    this.#counts = counts;
  }

  async step(value: string): Promise<void> {
    const draft = this.#draft;
    const key = KEYS[this.#next(KEYS.length)] ?? '';
    const action = this.#next(12);
    this.isBusy = true;
    if (!draft) this.#begin();
    else if (action < 4) this.#type(draft, key, value);
    else if (action < 5) this.#type(draft, key, undefined);
    else if (action < 7) await this.#changeTab(draft);
    else if (action < 11) await this.#save(draft);
    else this.#draft = undefined;
    this.isBusy = false;
  }

  #count(event: string): void {
    this.#counts.set(event, (this.#counts.get(event) ?? 0) + 1);
  }

  #begin(): void {
    this.#draft = beginDraft(this.#rights.isVersioned ? this.#server.head() : this.#server.read());
    this.#isJson = false;
    this.#typed = new Map();
    this.#seen = { ...this.#server.values };
  }

  #type(draft: SecretDraft, key: string, value: string | undefined): void {
    // "Remove" on a key that is not stored takes back what was typed.
    const isUndo = value === undefined && !draft.base.names?.includes(key);
    if (isUndo) this.#typed.delete(key);
    else this.#typed.set(key, value);
    if (this.#isJson && draft.base.values) {
      const shown = JSON.parse(jsonOf(draft)) as Values;
      this.#draft = withJson(draft, JSON.stringify({ ...shown, [key]: value }));
      // A removal that the text cannot show, because the key is gone anyway, ends here.
      for (const [name, typed] of this.#typed)
        if (typed === undefined && !draft.base.names?.includes(name)) this.#typed.delete(name);
    } else this.#draft = isUndo ? withoutEdit(draft, key) : withEdit(draft, key, value);
  }

  async #changeTab(draft: SecretDraft): Promise<void> {
    if (!this.#rights.mayRead) return;
    this.#isJson = !this.#isJson;
    if (!this.#isJson) return;
    this.#draft = await loadValues(draft, this.#store());
    if (this.#draft.incoming !== draft.incoming || this.#draft.base.writtenAt !== draft.base.writtenAt)
      this.#noticed = this.#lastRead;
  }

  async #save(draft: SecretDraft): Promise<void> {
    if (draft.json === undefined && editedKeys(draft).length === 0) return;
    // The user reads the notice above the button. That of a deletion covers every key.
    const named = conflictingKeys(draft);
    const isAboutAll = draft.incoming !== undefined && (named === 'unknown' || !draft.base.exists);
    const warned = isAboutAll || named === 'unknown' ? KEYS : named;
    const seen = { ...this.#seen, ...Object.fromEntries(warned.map((key) => [key, this.#noticed[key]])) };
    const result = await saveDraft(draft, this.#store(seen)).catch((error: unknown) => {
      if (error instanceof ApiError && error.status === 409) return undefined;
      throw error;
    });
    if (!result) return;
    this.#draft = 'rebased' in result ? result.rebased : undefined;
    this.#noticed = this.#lastRead;
    this.#count(
      this.#draft ? 'stopped' : draft.incoming === undefined ? 'saved' : warned.length > 0 ? 'overwritten' : 'merged',
    );
  }

  #commit(after: Values, seen: Values): number {
    const before = this.#server.values;
    for (const key of changedFields(before, after)) {
      expect(this.#typed.has(key) ? 'typed' : `${key} was changed untouched`).toBe('typed');
      expect({ key, overwritten: before[key] }).toEqual({ key, overwritten: seen[key] });
    }
    for (const [key, value] of this.#typed) expect({ key, saved: after[key] }).toEqual({ key, saved: value });
    return this.#server.put(after);
  }

  #store(seen: Values = {}): SecretStore {
    const server = this.#server;
    const { isVersioned, mayRead, mayPatch } = this.#rights;
    const request = async <T>(serve: () => T, isLatestRead = false): Promise<T> => {
      await this.meanwhile();
      if (isLatestRead) this.#lastRead = server.values;
      return serve();
    };
    return {
      readHead: isVersioned ? () => request(() => server.head(), true) : undefined,
      read: mayRead ? (version) => request(() => server.read(version), version === undefined) : undefined,
      patch: mayPatch
        ? (patch, { version }) => request(() => this.#commit(server.patched(patch, version), seen))
        : undefined,
      write: (json, replaced) => request(() => this.#commit(server.replaced(json, replaced), seen)),
    };
  }
}

async function play(seed: number, rights: Rights, counts: Map<string, number>): Promise<void> {
  const next = numbers(Math.imul(seed, 0x9e3779b1));
  const server = new Server(rights.isVersioned);
  const editors = [new Editor(server, rights, next, counts), new Editor(server, rights, next, counts)];
  let values = 0;
  const stepOf = async (editor: Editor | undefined): Promise<void> => {
    if (editor && !editor.isBusy) await editor.step(`value ${String(++values)}`);
  };
  for (const [at, editor] of editors.entries())
    editor.meanwhile = () => stepOf(next(2) === 0 ? editors[1 - at] : undefined);
  for (let step = 0; step < STEPS; step++) {
    const event = next(40);
    if (event === 0) server.delete();
    else if (event === 1) server.recreate({ A: `value ${String(++values)}` });
    else await stepOf(editors[next(2)]);
  }
}

it.each<[string, Rights]>([
  ['KV version 2', { isVersioned: true, mayRead: true, mayPatch: true }],
  ['KV version 2 without the patch capability', { isVersioned: true, mayRead: true, mayPatch: false }],
  ['KV version 2 without the read capability', { isVersioned: true, mayRead: false, mayPatch: true }],
  ['KV version 1', { isVersioned: false, mayRead: true, mayPatch: false }],
])('overwrites no change that its author has not seen, in %s', async (_, rights) => {
  const counts = new Map<string, number>();
  for (let seed = 1; seed <= SEEDS; seed++)
    await play(seed, rights, counts).catch((error: unknown) => {
      throw new Error(`seed ${String(seed)}: ${String(error)}`, { cause: error });
    });
  // The seeds must reach each outcome often.
  const outcomes = ['saved', 'stopped', 'overwritten', ...(rights.mayRead ? ['merged'] : [])];
  expect(outcomes.filter((outcome) => (counts.get(outcome) ?? 0) < 10)).toEqual([]);
});
