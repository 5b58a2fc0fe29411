import { AUDIT_RECORDS } from './audit-records.ts';
import { event, settled, started } from './audit-world.fixture.ts';

const READS = { filter: 'operation == read' };
const FALLBACK = { fallback: 'true' };
const UNAUDITED = expect.stringContaining('not audited');

it.each([
  ['mount_point == "kv/" and mount_type == kv', 1],
  ['namespace == "" and path matches "^kv/a"', 1],
  ['operation != update or namespace == "team/"', 0],
])('applies the filter %s', async (filter, lines) => {
  const { audit, enable, device } = await started();
  await enable('some', { filter });
  await audit.request(event());
  expect(device('some').lines).toHaveLength(lines);
});

it('writes both entries of every request to one device, on another node too', async () => {
  const { enable, node } = await started();
  await enable('rest', FALLBACK);
  await enable('reads', READS);
  const { audit, device, measured } = node();
  await audit.start();
  for (const operation of ['read', 'create', 'list']) {
    const sent = event({ operation, notes: [], mount: undefined, request: { ...event().request, id: operation } });
    await audit.request(sent);
    await audit.response({ ...sent, operation: 'update' });
  }
  const ids = (name: string) => device(name).lines.map((line) => /"request":\{"id":"(\w+)"/.exec(line)?.[1]);
  expect(ids('reads')).toEqual(['read', 'read']);
  expect(ids('rest')).toEqual(['create', 'create', 'list', 'list']);
  expect(measured['audit.fallback.success']).toBe(4);
});

it('fails a request whose matching devices all fail', async () => {
  const { audit, enable, device } = await started();
  await enable('rest', FALLBACK);
  await enable('reads', READS);
  device('reads').mode = 'fails';
  await expect(audit.request(event({ operation: 'read' }))).rejects.toThrow('no audit device accepted');
  await audit.request(event());
  expect(device('rest').lines).toHaveLength(1);
});

it('warns of entries that can go nowhere, and counts them', async () => {
  const { audit, enable, measured } = await started();
  expect(await enable('reads', READS)).toEqual([UNAUDITED]);
  await audit.request(event());
  expect(measured['audit.fallback.miss']).toBe(1);
  expect(await enable('rest', FALLBACK)).toEqual([]);
  await audit.disable('rest');
  expect(audit.warnings).toEqual([UNAUDITED]);
});

it('does not count an idle fallback device as a working one', async () => {
  const { audit, enable, device } = await started();
  await enable('all');
  expect(await enable('rest', FALLBACK)).toEqual([expect.stringContaining('receives nothing')]);
  device('all').mode = 'fails';
  await expect(audit.request(event())).rejects.toThrow();
  expect(audit.works).toBe(false);
});

it('keeps the last working device that records changes of devices', async () => {
  const { audit, enable, device } = await started();
  for (const name of ['good', 'bad']) await enable(name);
  await enable('reads', READS);
  device('bad').mode = 'fails';
  await audit.request(event());
  await expect(audit.disable('good')).rejects.toThrow('last working');
});

it.each([
  [{ filter: 'operation ==' }, 'filter: expected a value'],
  [{ filter: 'constructor == x' }, 'filter: expected mount_point'],
  [{ filter: 'path.length == 1' }, 'filter: expected mount_point'],
  [{ filter: 'path matches "("' }, 'filter: invalid regular expression'],
  [{ filter: '('.repeat(100) }, 'filter: expected at most'],
  [{ fallback: 'yes' }, '"fallback" must be true or false'],
  [{ ...READS, ...FALLBACK }, 'cannot be combined'],
  [FALLBACK, 'rest/ is already'],
])('rejects %j and opens nothing', async (options, message) => {
  const { enable, devices } = await started();
  await enable('rest', FALLBACK);
  await expect(enable('new', options)).rejects.toThrow(message);
  expect([...devices.keys()]).toEqual(['rest']);
});

it.each([READS, { filter: '((' }, FALLBACK])('ignores %j of an earlier release, with a warning', async (options) => {
  const { audit, enable, device, tamper } = await started();
  await enable('all');
  const record = { path: 'old/', type: 'fake', salt: 'AAAA', options: { name: 'old', ...options } };
  await tamper({ [`${AUDIT_RECORDS}old/`]: Buffer.from(JSON.stringify(record)) });
  await settled();
  await audit.request(event());
  expect(device('old').lines).toHaveLength(1);
  expect(audit.warnings).toEqual([expect.stringContaining('old/ receives every entry')]);
});
