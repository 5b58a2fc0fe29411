import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { Secret, silentLog } from '@coffer/kernel';
import type { BodyStream } from '@coffer/sdk';
import { ManualClock } from '@coffer/testing';
import type { ImportNews, ImportOrder } from './messages.ts';
import { WatchedImports } from './watched-imports.ts';

const person = { token: new Secret('mine'), displayName: 'root', remoteAddress: '10.0.0.1' };
const RUN = { hold: true, dryRun: false };
const part = { name: 'first/ (kv)', comes: { secrets: 1 }, stays: [], unneeded: [] };
const result = { name: 'first/ (kv)', made: 1, updated: 0, deleted: 0, there: 0, refused: 0, failures: [] };

describe('WatchedImports', () => {
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'coffer-watched-'));
  });
  afterEach(() => rmSync(folder, { recursive: true, force: true }));

  /** Imports whose process is the test. @param removal of the folder of each @param makes whether they make one */
  function world(removal = Promise.resolve(), makes = true) {
    const clock = new ManualClock();
    const told: ImportOrder[] = [];
    const opened: number[] = [];
    const ended: number[] = [];
    let tell: (news: ImportNews) => void = () => undefined;
    const imports = new WatchedImports({
      folder: join(folder, 'import'),
      clock,
      log: silentLog,
      start: ({ folder: own }, _, heard) => {
        tell = heard;
        const number = ended.length;
        return {
          open: () => {
            opened.push(number);
            if (makes) mkdirSync(own, { recursive: true });
            return Promise.resolve('/socket');
          },
          archive: new PassThrough().resume(),
          tell: (order) => void told.push(structuredClone(order)),
          person,
          end: () => {
            ended.push(number);
            return removal;
          },
        };
      },
    });
    imports.connect({ handle: () => undefined, isKnown: () => Promise.resolve(true) });
    return { clock, told, opened, ended, imports, say: (news: ImportNews) => tell(news) };
  }
  it('returns to the report after a dry run, and forgets its results at the run', async () => {
    const { imports, say } = world();
    await imports.openServer({ address: 'https://old', token: new Secret('theirs'), caCert: undefined }, person);
    say({ kind: 'ready' });
    imports.run(person, { hold: true, dryRun: true });
    say({ kind: 'result', result });
    say({ kind: 'ready' });
    expect(imports.status()).toMatchObject({ state: 'ready', isDryRun: true, results: [result] });
    imports.run(person, RUN);
    expect(imports.status()).toMatchObject({ state: 'running', isDryRun: false, results: [] });
  });

  it('keeps the result of a verification, and ends its process', async () => {
    const { imports, say, ended } = world();
    const server = { address: 'https://old', token: new Secret('theirs'), caCert: undefined };
    await imports.verifyServer(server, person);
    await expect(imports.openServer(server, person)).rejects.toThrow('stop it first');
    say({ kind: 'verified', verification: { result: 'passed', tables: [] } });
    expect(imports.status()).toMatchObject({ state: 'verified', verification: { result: 'passed' } });
    expect(ended).toHaveLength(1);
  });

  async function* archive(fails = false): AsyncGenerator<Uint8Array> {
    yield new Uint8Array(5);
    await Promise.resolve();
    if (fails) throw new Error('the client went away');
    yield new Uint8Array(6);
  }
  const bodyOf = (pieces: AsyncIterable<Uint8Array>): BodyStream => Object.assign(pieces, { begun: false });
  /** An import whose snapshot waits for two keys. */
  async function locked() {
    const all = world();
    const opening = all.imports.openSnapshot(bodyOf(archive()), person);
    while (all.told.length === 0) await new Promise(setImmediate);
    all.say({ kind: 'locked', keysNeeded: 2 });
    await opening;
    return all;
  }
  const keys = (): Secret<Uint8Array>[] => [1, 2].map((byte) => new Secret(Uint8Array.of(byte)));

  it('goes from a snapshot to the end, and forgets the keys', async () => {
    const { imports, told, ended, say } = await locked();
    expect(told[0]).toMatchObject({ kind: 'snapshot', api: '/socket' });
    expect(imports.status()).toMatchObject({ state: 'locked', receivedBytes: 11, begunBy: 'root', keysNeeded: 2 });
    expect(() => imports.unlock(keys().slice(1))).toThrow('keys: expected 2 unseal keys, got 1');
    const given = keys();
    imports.unlock(given);
    expect(told[1]).toEqual({ kind: 'keys', keys: [Uint8Array.of(1), Uint8Array.of(2)] });
    expect(given.map((key) => key.reveal()[0])).toEqual([0, 0]);
    say({ kind: 'locked', keysNeeded: 2, error: 'wrong' });
    expect(imports.status()).toMatchObject({ state: 'locked', error: 'wrong' });
    imports.unlock(keys());
    expect(imports.status().error).toBeUndefined();
    say({ kind: 'surveying' });
    say({ kind: 'part', part });
    expect(() => imports.run(person, RUN)).toThrow('the import report is not ready');
    say({ kind: 'ready' });
    imports.run(person, RUN);
    say({ kind: 'result', result });
    expect(ended).toEqual([]);
    say({ kind: 'done' });
    expect(ended).toEqual([0]);
    expect(imports.status()).toMatchObject({ state: 'done', parts: [part], results: [result] });
  });

  it('is one at a time, until it is stopped', async () => {
    const { imports, ended, say } = await locked();
    const server = { address: 'https://old:8200', token: new Secret('theirs'), caCert: undefined };
    await expect(imports.openServer(server, person)).rejects.toThrow(
      'an import started by root is running: stop it first',
    );
    imports.stop();
    expect(ended).toEqual([0]);
    say({ kind: 'ready' });
    expect(imports.status()).toEqual({ state: 'none', parts: [], results: [] });
    await imports.openServer(server, person);
    expect(imports.status()).toMatchObject({ state: 'reading', source: 'https://old:8200' });
  });

  it('begins when the one before has left the folder', async () => {
    const removal = Promise.withResolvers<void>();
    const { imports, opened } = world(removal.promise);
    const server = { address: 'https://old:8200', token: new Secret('theirs'), caCert: undefined };
    await imports.openServer(server, person);
    imports.stop();
    const next = imports.openServer(server, person);
    await new Promise(setImmediate);
    expect(opened).toEqual([0]);
    removal.resolve();
    await next;
    expect(opened).toEqual([0, 1]);
  });

  it('fails where the folder cannot be asked for its room', async () => {
    const { imports } = world(undefined, false);
    await expect(imports.openSnapshot(bodyOf(archive()), person)).rejects.toThrow('ENOENT');
    expect(imports.status().state).toBe('failed');
  });

  it('lets keys wait for an hour', async () => {
    const { imports, clock, ended } = await locked();
    await clock.advance(3_599_000);
    expect(ended).toEqual([]);
    await clock.advance(1000);
    expect(ended).toEqual([0]);
    expect(imports.status().state).toBe('none');
  });

  it('fails where the snapshot breaks off, or is none', async () => {
    const { imports, say, told, ended } = world();
    await expect(imports.openSnapshot(bodyOf(archive(true)), person)).rejects.toMatchObject({
      status: 400,
      message: 'the snapshot upload is incomplete',
    });
    const opening = imports.openSnapshot(bodyOf(archive()), person);
    while (told.length < 2) await new Promise(setImmediate);
    say({ kind: 'failed', error: 'the file is not a complete snapshot' });
    await expect(opening).rejects.toThrow('the file is not a complete snapshot');
    expect(ended).toHaveLength(2);
    expect(imports.status().state).toBe('failed');
  });
});
