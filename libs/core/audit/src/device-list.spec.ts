import { BarrierError } from '@coffer/barrier';
import { CLUSTER_RECORD, encodeJson } from '@coffer/core-records';
import { event, settled, started, world } from './audit-world.fixture.ts';

const ROW = 'core/audit/one/';

async function enabled() {
  const all = await started();
  await all.enable('one');
  const record = all.store.get(CLUSTER_RECORD);
  const row = all.store.get(ROW);
  await settled();
  all.told.splice(0);
  return { ...all, record, row };
}

describe('the list of audit devices', () => {
  it.each([
    ['its record', [ROW], 'audit device record disappeared from storage'],
    ['the list', [CLUSTER_RECORD], 'audit device list in storage is missing'],
    ['both', [ROW, CLUSTER_RECORD], 'audit device list in storage is missing'],
  ])('keeps a device going whose storage lost %s, and says so', async (_, keys, text) => {
    const { audit, device, tamper, told, store } = await enabled();
    await tamper(Object.fromEntries(keys.map((key) => [key, undefined])));
    await settled();
    // The active node has written them anew.
    for (const key of [ROW, CLUSTER_RECORD]) expect(store.get(key)).toBeDefined();
    await audit.request(event());
    expect(device('one').lines).toHaveLength(1);
    expect(audit.list().map(({ path }) => path)).toEqual(['one/']);
    expect(told.join('\n')).toMatch(new RegExp(`^error (an|the) ${text}`));
  });

  it('keeps the last device that works while there are others', async () => {
    const { audit, device, enable } = await started();
    await enable('one');
    await enable('two');
    device('two').mode = 'fails';
    await audit.request(event());
    await expect(audit.disable('one')).rejects.toThrow('disable the failing devices first (two/)');
    await audit.disable('two');
    await audit.disable('one');
    expect(audit.enabled).toBe(false);
  });

  it('tells the client of a device that does not open, and keeps nothing of it', async () => {
    const { audit, clock, device, enable, holdOpening } = await started();
    const release = holdOpening();
    const enabling = enable('silent');
    const refused = expect(enabling).rejects.toMatchObject({
      code: 'bad-request',
      message: expect.stringContaining('did not open within 5 s') as string,
    });
    await settled();
    await clock.advance(5_000);
    await refused;
    release();
    await settled();
    expect([audit.enabled, device('silent').closed]).toEqual([false, true]);
  });

  it('opens a device after a restart whose record was taken away', async () => {
    const { audit, node, tamper } = await enabled();
    await audit.stop();
    await tamper({ [ROW]: undefined });
    const restarted = node();
    await restarted.audit.start();
    await restarted.audit.request(event());
    expect(restarted.device('one').lines).toHaveLength(1);
    expect(restarted.told.join('\n')).toContain('error an audit device record disappeared from storage');
  });

  it('opens a device whose record somebody wrote into', async () => {
    const { audit, node, store } = await enabled();
    await audit.stop();
    const read = store.getParsed.bind(store);
    store.getParsed = (key, parse) => {
      if (key === ROW) throw new BarrierError('corrupt', 'does not open');
      return read(key, parse);
    };
    const restarted = node();
    await restarted.audit.start();
    await restarted.audit.request(event());
    expect(restarted.device('one').lines).toHaveLength(1);
    expect(restarted.told.join('\n')).toContain('error an audit device record disappeared from storage');
  });

  it('says after a restart that the list is gone', async () => {
    const { audit, node, tamper } = await enabled();
    await audit.stop();
    await tamper({ [ROW]: undefined, [CLUSTER_RECORD]: undefined });
    const restarted = node();
    await restarted.audit.start();
    expect(restarted.told).toEqual([
      'error the cluster record, which lists the audit devices, is missing from storage',
    ]);
  });

  it('does not go back to an old list while the node runs, and writes the newest anew', async () => {
    const { audit, enable, tamper, told, record, node } = await enabled();
    await enable('two');
    await settled();
    await tamper({ [CLUSTER_RECORD]: record, 'core/audit/two/': undefined });
    await settled();
    expect(audit.list().map(({ path }) => path)).toEqual(['one/', 'two/']);
    expect(told).toContain(
      'error the audit device list in storage is missing or rolled back; keeping the current devices',
    );
    const other = node();
    await other.audit.start();
    expect(other.audit.list().map(({ path }) => path)).toEqual(['one/', 'two/']);
    expect(other.told).toEqual([]);
  });

  it('ends a device that a request disables with a last line in its log, on every node, and a warning', async () => {
    const { audit, device, told, node } = await enabled();
    const other = node();
    await other.audit.start();
    await audit.disable('one');
    await settled();
    for (const [lines, log] of [
      [device('one').lines, told],
      [other.device('one').lines, other.told],
    ] as const) {
      expect(lines.map((line) => JSON.parse(line) as unknown)).toEqual([
        { time: expect.any(String), type: 'disabled', device: 'one/', chain: expect.objectContaining({ last: true }) },
      ]);
      expect(log).toEqual(['warn an audit device was disabled by a request']);
    }
  });

  it('does not wait for a device that hangs while it is opened', async () => {
    const { node, clock, audit, enable } = await started();
    await enable('one');
    const other = node();
    const release = other.holdOpening();
    const start = other.audit.start();
    await settled();
    await clock.advance(5_000);
    await start;
    expect(other.audit.figures).toMatchObject({ devices: 1, working: 0 });
    release();
    await settled();
    await clock.advance(5_000);
    expect(other.audit.figures).toMatchObject({ devices: 1, working: 1 });
    await audit.stop();
  });

  it('refuses no request while another node opens a new device', async () => {
    const { node, enable } = await started();
    const other = node();
    await other.audit.start();
    const release = other.holdOpening();
    await enable('one');
    await settled();
    await other.audit.request(event());
    release();
    await settled();
    await other.audit.request(event());
    expect(other.device('one').lines).toHaveLength(1);
  });

  it('has no name that runs in its last line', async () => {
    const { audit, enable, devices } = await started();
    await enable('$(id)');
    await audit.disable('$(id)');
    expect([...devices.values()][0]?.lines[0]).toContain('"device":"\\u0024\\u0028id\\u0029/"');
  });

  it('takes over the devices that an older program enabled, and says nothing of it', async () => {
    const { row } = await enabled();
    const { node, tamper } = world();
    await tamper({ [CLUSTER_RECORD]: encodeJson({ id: 'c', name: 'old' }), [ROW]: row });
    const first = node();
    await first.audit.start();
    await first.audit.activate();
    await settled();
    expect(first.told).toEqual([]);
    await tamper({ [ROW]: undefined });
    await settled();
    expect(first.audit.enabled).toBe(true);
  });

  it('says that none works while none takes lines, and notices by itself when one does again', async () => {
    const { audit, device, clock } = await enabled();
    expect(audit.figures).toEqual({ devices: 1, working: 1, unrecorded: 0 });
    device('one').mode = 'fails';
    await expect(audit.request(event())).rejects.toThrow('no audit device accepted the entry');
    expect(audit.figures).toEqual({ devices: 1, working: 0, unrecorded: 1 });
    await clock.advance(5_000);
    expect(audit.figures.working).toBe(0);
    device('one').mode = 'works';
    await clock.advance(10_000);
    expect(audit.figures.working).toBe(1);
    expect(device('one').lines).toHaveLength(1);
  });

  it('counts a device that hangs as one that does not work, and can end it', async () => {
    const { audit, device, clock, told } = await enabled();
    device('one').mode = 'hangs';
    const waiting = audit.request(event());
    expect(audit.figures.working).toBe(1);
    await clock.advance(5_000);
    expect(audit.figures.working).toBe(0);
    const disabled = audit.disable('one');
    await settled();
    await clock.advance(5_000);
    await disabled;
    expect(audit.enabled).toBe(false);
    expect(told).toContain('warn audit device did not close cleanly');
    device('one').release();
    await waiting;
  });
});
