import { silentLog } from '@coffer/kernel';
import type { WriteBatch } from '@coffer/storage';
import { ManualClock } from '@coffer/testing';
import { Compatibility } from './compatibility.ts';
import type { CompatibilityDeps } from './compatibility.ts';
import { restoreMark } from './snapshots/restoring.ts';

interface Given {
  format: number;
  oldestSeen?: number;
  mark?: Uint8Array | undefined;
  role?: string;
  setting?: string | undefined;
  clusterId?: string;
  record?: Uint8Array;
}

const [, OLD_SNAPSHOT] = restoreMark({});
const [, NEW_SNAPSHOT] = restoreMark({ Layout: 'frames' });

async function started(given: Given) {
  const clock = new ManualClock();
  const warnings: string[] = [];
  const compatibility = new Compatibility({
    compatibility: given.setting,
    clock,
    log: { ...silentLog, warn: (text: string) => warnings.push(text) },
    ha: { state: () => ({ role: given.role ?? 'active' }) },
    backend: { get: () => given.mark, subscribe: () => () => undefined },
    clusterId: () => given.clusterId ?? 'a',
    barrier: {
      getParsed: (_key: string, parse: (bytes: Uint8Array) => unknown) => given.record && parse(given.record),
      write: ({ ops: [op] }: WriteBatch) => op?.kind === 'put' && (given.record = op.value),
    },
    dataFormat: () => given.format,
    peers: {
      refresh: () => Promise.resolve(),
      get oldestSeen() {
        return given.oldestSeen ?? 5;
      },
    },
  } as unknown as CompatibilityDeps);
  await compatibility.start();
  await compatibility.update();
  return { compatibility, clock, warnings };
}

describe('the detection of the previous release', () => {
  it.each<[string, Given, boolean, RegExp]>([
    ['a new cluster', { format: 5 }, false, /^$/],
    ['a replicated cluster', { format: 4 }, false, /^$/],
    ['format 2', { format: 2 }, true, /is in effect/],
    ['a member of format 3', { format: 3, oldestSeen: 3 }, true, /is in effect/],
    ['a member of format 4', { format: 3, oldestSeen: 4 }, false, /^$/],
    ['an old snapshot', { format: 3, mark: OLD_SNAPSHOT }, true, /is in effect/],
    ['an old snapshot on a DR primary', { format: 5, mark: OLD_SNAPSHOT }, true, /is in effect/],
    ['a newer snapshot after an upgrade', { format: 3, oldestSeen: 3, mark: NEW_SNAPSHOT }, false, /^$/],
    ['no evidence', { format: 3, mark: Uint8Array.of(1) }, false, /it is unknown/],
    ['the setting "none"', { format: 2, setting: 'none' }, false, /^$/],
    ['the setting "0.3"', { format: 5, setting: '0.3' }, true, /^$/],
  ])('decides by %s, also when the evidence is gone', async (_, given, enabled, warning) => {
    const first = await started(given);
    const later = await started({ ...given, format: 5, oldestSeen: 5, mark: undefined, role: 'standby' });
    for (const { compatibility, warnings } of [first, later]) {
      expect(compatibility.state.enabled).toBe(enabled);
      expect(warnings.join()).toMatch(warning);
      expect(warnings.length).toBeLessThan(2);
    }
  });

  it.each([1, 3])('leaves a standby of format %d undecided until it has evidence', async (format) => {
    const given: Given = { format, role: 'standby' };
    const { compatibility, clock } = await started(given);
    expect(compatibility.isDecided).toBe(false);
    given.oldestSeen = 3;
    await clock.advance(1000);
    expect([compatibility.isDecided, compatibility.state.enabled, given.record]).toEqual([true, true, undefined]);
  });

  it.each([
    [5, true],
    [4, false],
  ])(
    'lets a member that appears later change only an unknown result (seen before: %d)',
    async (oldestSeen, enabled) => {
      const given: Given = { format: 3, oldestSeen };
      const { compatibility, clock } = await started(given);
      given.oldestSeen = 3;
      await clock.advance(1000);
      expect(compatibility.state.enabled).toBe(enabled);
    },
  );
});

describe("the leader's setting", () => {
  const stored = async (given: Given) => {
    await started(given);
    return { ...given, format: 5, setting: undefined };
  };

  it.each([
    [3, '0.3', true],
    [2, 'none', false],
  ])('follows data of format %d to another cluster: %s', async (format, setting, enabled) => {
    const other = { ...(await stored({ format, setting })), clusterId: 'b' };
    for (const role of ['standby', 'active', 'active'])
      expect((await started(Object.assign(other, { role }))).compatibility.state.enabled).toBe(enabled);
  });

  it('applies to both sites after a failback, with a warning', async () => {
    const given = await stored({ format: 2, setting: 'none' });
    for (const site of [{ clusterId: 'b' }, { clusterId: 'a', role: 'standby' }]) {
      const { compatibility, warnings } = await started(Object.assign(given, site));
      expect([compatibility.state.enabled, warnings]).toEqual([false, [expect.stringContaining('follows that')]]);
    }
  });

  it('ends when it is removed, and a standby warns until then', async () => {
    const given = await stored({ format: 5, setting: '0.3' });
    expect((await started({ ...given, role: 'standby' })).warnings.join()).toContain('is enabled on the active node');
    expect((await started(given)).compatibility.state.enabled).toBe(false);
    expect((await started({ ...given, role: 'standby' })).warnings).toEqual([]);
  });
});
