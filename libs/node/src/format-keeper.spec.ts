import type { AesGcmBarrier } from '@coffer/barrier';
import { encodeDataFormat } from '@coffer/core-records';
import { silentLog } from '@coffer/kernel';
import type { HaState, WriteBatch } from '@coffer/storage';
import { ManualClock } from '@coffer/testing';
import { FormatKeeper } from './format-keeper.ts';
import { DATA_FORMAT, MIN_FORMAT, PREVIOUS_VERSION } from './version.ts';

/** The active node of a cluster that the previous release founded. */
class World {
  readonly clock = new ManualClock();
  /** What each other member reports; undefined for one that is down. */
  readonly members = new Map<string, number | undefined>([['new', DATA_FORMAT]]);
  state: HaState = { role: 'active', epoch: 1, sinceMs: 0 };
  /** What a write waits for. */
  written: () => Promise<void> = () => Promise.resolve();
  writes = 0;
  holders: readonly string[] = [];
  holdingSites: readonly string[] = [];
  markStorage = () => Promise.resolve();
  olderSites: readonly string[] = [];
  isSecondary = false;
  stored = encodeDataFormat(MIN_FORMAT);
  readonly keeper: FormatKeeper;

  constructor(othersWrite = false) {
    this.keeper = new FormatKeeper({
      ha: { state: () => this.state, self: { nodeId: 'self', apiAddress: '', clusterAddress: '' } },
      barrier: {
        getParsed: (_key: string, parse: (bytes: Uint8Array) => unknown) => parse(this.stored),
        write: async ({ ops: [op] }: WriteBatch) => {
          this.writes++;
          await this.written();
          if (op?.kind === 'put') this.stored = op.value;
        },
      } as unknown as AesGcmBarrier,
      peers: { members: () => this.members, holders: () => this.holders, refresh: () => Promise.resolve() },
      olderSites: () => this.olderSites,
      holdingSites: () => this.holdingSites,
      markStorage: () => this.markStorage(),
      isSecondary: () => this.isSecondary,
      othersWrite,
      clock: this.clock,
      log: silentLog,
    });
  }

  async lead(): Promise<void> {
    await this.keeper.start();
    this.keeper.activate();
  }

  async formatAfter(seconds: number): Promise<number> {
    await this.clock.advance(seconds * 1000);
    return this.keeper.current();
  }
}

let world: World;
beforeEach(async () => {
  world = new World();
  await world.lead();
});

describe('the data format of a cluster', () => {
  it('rises once, when all nodes have supported the next one for 30 s', async () => {
    expect(await world.formatAfter(29)).toBe(MIN_FORMAT);
    expect(await world.formatAfter(1)).toBe(DATA_FORMAT);
    await world.formatAfter(35);
    await world.lead();
    await world.formatAfter(35);
    expect(world.writes).toBe(1);
  });

  it.each([
    ['is older', MIN_FORMAT],
    ['is down', undefined],
  ])('waits for a node that %s', async (_, format) => {
    await world.formatAfter(29);
    world.members.set('other', format);
    expect(await world.formatAfter(40)).toBe(MIN_FORMAT);
    await expect(world.keeper.require('x', DATA_FORMAT)).rejects.toThrow(/support x, .* remove other$/);
    await expect(world.keeper.finalize()).rejects.toThrow(/remove other$/);
    expect(world.keeper.supported).toBe(MIN_FORMAT);
    world.members.delete('other');
    expect(await world.formatAfter(29)).toBe(MIN_FORMAT);
    expect(await world.formatAfter(1)).toBe(DATA_FORMAT);
  });

  it('does not count the time in which the node stood still or did not lead', async () => {
    await world.clock.leap(60_000);
    expect(await world.formatAfter(20)).toBe(MIN_FORMAT);
    const active = world.state;
    world.state = { role: 'standby' };
    await world.formatAfter(20);
    world.state = active;
    expect(await world.formatAfter(29)).toBe(MIN_FORMAT);
  });

  it('is raised again after a write that failed', async () => {
    world.written = () => (world.writes === 1 ? Promise.reject(new Error('no quorum')) : Promise.resolve());
    expect(await world.formatAfter(30)).toBe(MIN_FORMAT);
    expect(await world.formatAfter(1)).toBe(DATA_FORMAT);
  });

  it('keeps older nodes out after a write that failed: it may still take effect', async () => {
    world.written = () => Promise.reject(new Error('in doubt'));
    expect(await world.formatAfter(30)).toBe(MIN_FORMAT);
    await expect(world.keeper.admit(MIN_FORMAT)).rejects.toMatchObject({ status: 400 });
  });

  it('waits for an older node that was just let in', async () => {
    await world.formatAfter(29);
    await world.keeper.admit(MIN_FORMAT);
    await expect(world.keeper.require('x', DATA_FORMAT)).rejects.toThrow(/that is joining$/);
    expect(await world.formatAfter(29)).toBe(MIN_FORMAT);
  });

  it('keeps older nodes out from the moment in which it is written', async () => {
    const write = Promise.withResolvers<void>();
    world.written = () => write.promise;
    expect(await world.formatAfter(30)).toBe(MIN_FORMAT);
    await expect(world.keeper.admit(MIN_FORMAT)).rejects.toThrow('upgrade it to the release of the active node');
    write.resolve();
    expect(await world.formatAfter(0)).toBe(DATA_FORMAT);
    await world.keeper.admit(DATA_FORMAT);
  });

  it.each([undefined, MIN_FORMAT - 1])('admits no node of format %s, and names the release', async (format) => {
    world.stored = encodeDataFormat(MIN_FORMAT - 1);
    await expect(world.keeper.admit(format)).rejects.toThrow(`upgrade it to ${PREVIOUS_VERSION} or later`);
  });

  it('rises at once for a feature, unless a secondary is older', async () => {
    world.olderSites = ['site b'];
    await expect(world.keeper.require('x', DATA_FORMAT)).rejects.toThrow(/remove site b$/);
    world.olderSites = [];
    await world.keeper.require('x', DATA_FORMAT);
    expect(world.keeper.lastRead).toBe(DATA_FORMAT);
  });

  it('is not raised by a feature that a secondary uses', async () => {
    world.isSecondary = true;
    await world.keeper.require('x', DATA_FORMAT);
    expect(world.writes).toBe(0);
  });

  it('is not raised past the migrations of old data', async () => {
    world.stored = encodeDataFormat(MIN_FORMAT - 1);
    await world.keeper.start();
    await expect(world.keeper.finalize()).rejects.toMatchObject({ code: 'standby' });
    await world.keeper.require('x', DATA_FORMAT);
    expect(await world.formatAfter(40)).toBe(MIN_FORMAT - 1);
  });
});

describe('a held data format', () => {
  it.each(['holders', 'holdingSites'] as const)('rises only when it is finalized (%s)', async (kind) => {
    world[kind] = ['b'];
    await world.keeper.require('x', MIN_FORMAT);
    await expect(world.keeper.require('x', DATA_FORMAT)).rejects.toThrow(/hold_data_format is set on b: .*finalize/);
    expect(await world.formatAfter(90)).toBe(MIN_FORMAT);
    expect(await world.keeper.status()).toEqual({ format: MIN_FORMAT, heldBy: ['b'], waitingFor: [] });
    await world.keeper.finalize();
    await world.keeper.finalize();
    expect(await world.keeper.status()).toEqual({ format: DATA_FORMAT, heldBy: [], waitingFor: [] });
    expect(world.writes).toBe(1);
  });

  it('is not finalized beside an older secondary, or on a secondary', async () => {
    world.olderSites = ['site b'];
    await expect(world.keeper.finalize()).rejects.toThrow(/remove site b$/);
    world.isSecondary = true;
    await expect(world.keeper.finalize()).rejects.toThrow(/finalize the upgrade there/);
    expect(world.writes).toBe(0);
  });

  it('is not stored before the database is marked', async () => {
    world = new World(true);
    await world.lead();
    await world.formatAfter(3);
    world.markStorage = () => Promise.reject(new Error('unreachable'));
    await expect(world.keeper.finalize()).rejects.toThrow('unreachable');
    await expect(world.keeper.initialize()).rejects.toThrow('unreachable');
    expect(world.writes).toBe(0);
  });
});
