import { DENIED, coffer, scriptedServer } from '../../cli.fixture.ts';

const server = await scriptedServer();
const other = await scriptedServer();
const TEXTS = { node: '', namespace: '', path: '', message: 'm', command: '', runbook: 'r', severity: 'warning' };
const condition = (more = {}) => ({ ...TEXTS, code: 'sync-failing', status: 'active', ...more });
const check = (result: string, more = {}) => ({ code: 'backup', title: 't', findings: [], result, ...more });
const listed = (...conditions: object[]) => ({ data: { conditions, nodes: [{ id: 'n2', api_address: other.url }] } });
const checks = (...all: object[]) => ({ data: { checks: all } });
const ACKNOWLEDGED = { acknowledgement: { acknowledged_by: 'ann', acknowledged_at: 'noon', reason: 'r' } };

beforeEach(() => void (server.routes['GET sys/health'] = { conditions: [] }));

describe('operator check', () => {
  it.each([
    ['nothing wrong', listed(), checks(check('passed')), 0],
    ['an acknowledged failure', listed(), checks(check('failed', ACKNOWLEDGED)), 0],
    ['a failed check', listed(), checks(check('unknown'), check('failed')), 2],
    ['an active condition', listed(condition()), checks(check('passed')), 2],
    ['an unknown check', listed(), checks(check('passed'), check('unknown')), 3],
    ['an unknown condition', listed(condition({ status: 'unknown' })), checks(check('passed')), 3],
    ['denied conditions', DENIED, checks(check('passed')), 3],
    ['denied checks', listed(), DENIED, 3],
  ])('with %s', async (_, conditions, results, code) => {
    Object.assign(server.routes, { 'GET sys/conditions': conditions, 'GET sys/checks': results });
    expect((await coffer('operator check')).code).toBe(code);
    expect((await coffer('operator check -format=json')).code).toBe(code);
  });

  it('does not pass a server without conditions', async () => {
    server.routes['GET sys/health'] = {};
    expect((await coffer('operator check -conditions-only')).code).toBe(3);
  });

  it("adds the whole cluster's holds to a tenant's list", async () => {
    server.routes['GET sys/health'] = { conditions: [condition({ code: 'restore-hold' })] };
    server.routes['GET sys/conditions'] = { data: { conditions: [], nodes: [] } };
    expect((await coffer('operator check -conditions-only')).code).toBe(2);
  });

  it('asks an unreachable node for the cause, without credentials', async () => {
    server.routes['GET sys/conditions'] = listed(
      condition({ code: 'node-unreachable', node: 'n2', status: 'unknown' }),
    );
    other.routes['GET sys/health'] = { conditions: [condition({ code: 'node-sealed', scope: 'node' })] };
    const { code, out } = await coffer('operator check -conditions-only -header=X-Key=k -mfa=totp:1');
    expect([code, out]).toEqual([2, expect.stringContaining('node-sealed  n2')]);
    const names = other.received.flatMap(({ headers }) => Object.keys(headers));
    expect(names.filter((name) => /token|mfa|x-key/.test(name))).toEqual([]);
  });
});

describe('snapshot release-hold', () => {
  const PAUSED = listed(
    condition({ code: 'sync-paused', command: 'c' }),
    condition({ code: 'webhook-paused', command: 'c', namespace: 'team/', path: 'sys/webhooks/a/resume' }),
    condition({ code: 'sync-failing', command: 'c', path: 'sys/other' }),
  );
  const release = (flag: string) => coffer(`operator raft snapshot release-hold -non-interactive${flag}`);
  const resumed = (): string[] => server.received.flatMap(({ route }) => /^POST (.*)/.exec(route)?.[1] ?? []);

  beforeEach(() => {
    Object.assign(server.routes, {
      'GET sys/storage/raft/restore-hold': { data: { held: true } },
      'DELETE sys/storage/raft/restore-hold': [204],
      'POST sys/sync/resume': [204],
      'POST team/sys/webhooks/a/resume': [204],
      'GET sys/conditions': () => (resumed().length < 2 ? PAUSED : listed()),
    });
  });

  it('lists paused work, and resumes none unasked', async () => {
    expect(await release('')).toMatchObject({
      code: 0,
      err: expect.stringContaining('Still paused: team/sys/webhooks'),
    });
    expect(resumed()).toEqual([]);
  });

  it('resumes only paused work with -resume', async () => {
    expect((await release(' -resume')).code).toBe(0);
    expect(resumed()).toEqual(['sys/sync/resume', 'team/sys/webhooks/a/resume']);
  });

  it.each([[PAUSED], [DENIED]])('fails if work is or may be left: %#', async (response) => {
    server.routes['GET sys/conditions'] = response;
    expect((await release(' -resume')).code).toBe(2);
  });
});
