import { AesGcmBarrier } from '@coffer/barrier';
import { Secret, assert, silentLog, systemClock, systemRandom } from '@coffer/kernel';
import { MountGate } from '@coffer/core-api';
import type { LiveMount } from '@coffer/core-api';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { MountEvent, Request } from '@coffer/sdk';
import { InmemBackend, OptimisticTransactor } from '@coffer/storage';
import type { HaState } from '@coffer/storage';
import { KeptAnswers } from '../kept-answers.ts';
import { world } from '../pipeline-world.fixture.ts';
import type { Drafted } from './draft-desk.ts';
import { Drafter } from './drafter.ts';
import type { Licence, Licensable } from './licence.ts';
import { notePath } from './note.fixture.ts';
import { SharedRecords } from './shared-records.ts';

export const PREFIX = 'logical/notes/';

/** As `world`, with a mount of notes on a real barrier. */
export async function draftWorld() {
  const w = world();
  Object.assign(w.node, { replacing: () => facts.isReplacing });
  const backend = new InmemBackend();
  const facts = {
    ha: { role: 'active', epoch: 1, sinceMs: 0 } as HaState,
    /** The widest one in which the caller may write. */
    folder: 'notes/',
    isHeard: false,
    isReplacing: false,
  };
  const ha = { state: () => facts.ha };
  const means = { backend, ha, clock: systemClock, random: systemRandom, log: silentLog, cacheBytesMax: 1 << 20 };
  const barrier = new AesGcmBarrier(means);
  await barrier.initialize(new Secret(new Uint8Array(32)));
  await barrier.unseal(new Secret(new Uint8Array(32)));
  const transactor = new OptimisticTransactor(barrier, ha);
  const kv = w.router.mount(ROOT_NAMESPACE, 'kv/');
  assert(kv !== undefined, 'the world has a mount');
  const events: MountEvent[] = [];
  const context = { ...kv.context, events: { send: (_: unknown, event: MountEvent) => void events.push(event) } };
  const gate = new MountGate();
  const mount: LiveMount = {
    entry: { ...kv.entry, path: 'notes/', accessor: 'notes_1' },
    type: { ...kv.type, paths: [notePath] as never },
    engine: { mount: context },
    context,
    prefix: 'notes/',
    storagePrefix: PREFIX,
    gate,
  };
  w.router.add(mount);
  Object.assign(w.acl, { grantsEachWriteBelow: (_: unknown, folder: string) => folder.startsWith(facts.folder) });
  const clock = { ...systemClock, nowMs: () => context.clock.nowMs() };
  Object.assign(w.services, {
    barrier,
    transactor,
    answers: new KeptAnswers(barrier, {}, clock, 1 << 20),
    records: new SharedRecords(barrier, 1 << 20),
    events: { isHeard: () => facts.isHeard },
    audit: { enabled: false, works: true },
  });

  /** Writes a note the whole way. */
  const write = async (name: string, more: Partial<Request> = {}): Promise<Licensable> => {
    const request = w.request({ operation: 'update', path: `notes/note/${name}`, data: { more: 'x' }, ...more });
    return (await w.pipeline.handle(request)) as Licensable;
  };
  const licensed = async (name = 'first') => {
    const licence: Licence | undefined = (await write(name)).makeLicence();
    assert(licence !== undefined, 'a usual write has a licence');
    events.splice(0);
    const drafter = await Drafter.load(structuredClone(licence.terms));
    const tryDraft = (rest: string, data: Request['data']) => {
      w.pipeline.drafts.share(licence, rest);
      return drafter.draft({ requestId: `for-${rest}`, rest, data, nowMs: 0 });
    };
    const draft = (rest: string, more = 'y'): Drafted & { readonly body: string } => {
      const made = tryDraft(rest, { more });
      assert(typeof made === 'object', 'a usual write has a draft');
      return { ...made, remotePort: 7 };
    };
    const commit = (...drafts: readonly Drafted[]) => w.pipeline.drafts.commit(licence, drafts);
    return { licence, drafter, tryDraft, draft, commit };
  };
  const note = (name: string) =>
    barrier.getParsed(PREFIX + name, (bytes) => JSON.parse(Buffer.from(bytes).toString()) as unknown);
  return { ...w, backend, barrier, transactor, facts, gate, mount, told: events, write, licensed, note };
}
