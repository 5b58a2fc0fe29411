import { CLUSTER_RECORD, encodeJson } from '@coffer/core-records';
import type { AuditDeviceRecord, AuditEvent } from '@coffer/core-api';
import { CANARY, event, settled, started } from './audit-world.fixture.ts';
import { Hasher } from './hasher.ts';

const answers: readonly Partial<AuditEvent>[] = [
  { response: { data: { password: `${CANARY}-password`, keys: [`${CANARY}-k`], map: { a: { b: `${CANARY}-b` } } } } },
  { error: `failed on ${CANARY}` },
  { warnings: [`ignored ${CANARY}`], response: { headers: { location: CANARY } } },
  {
    response: {
      wrapInfo: {
        token: `${CANARY}-wrap`,
        accessor: `${CANARY}-wrap-accessor`,
        wrappedAccessor: `${CANARY}-wrapped`,
        ttlSeconds: 60,
        creationTime: '2026-01-01T00:00:00Z',
        creationPath: 'sys/wrapping/wrap',
      },
    },
  },
  { response: { raw: { status: 200, contentType: 'text/plain', body: `${CANARY}-raw` } } },
  { response: { raw: { status: 200, contentType: 'text/plain', body: Buffer.from(`${CANARY}-raw`) } } },
  {
    auth: {
      clientToken: `${CANARY}-new-token`,
      accessor: `${CANARY}-new-accessor`,
      policies: ['p'],
      tokenPolicies: ['p'],
      metadata: { key: `${CANARY}-meta` },
      entityId: '',
      tokenType: 'service',
      ttlSeconds: 60,
    } as unknown as NonNullable<AuditEvent['auth']>,
  },
];

describe('AuditService', () => {
  it('shows no secret in any line, and where it must, its hash', async () => {
    const { audit, device, enable } = await started();
    await enable('one');
    await audit.setHeader('X-Audited', true);
    await audit.request(event());
    await audit.request(event({ error: `no ${CANARY}` }));
    for (const answer of answers) await audit.response(event(answer));
    const { lines } = device('one');
    expect(lines).toHaveLength(2 + answers.length);
    for (const line of lines) {
      expect(line).not.toContain(CANARY);
      expect(line).not.toContain(Buffer.from(CANARY).toString('base64').slice(0, 12));
      expect(line).not.toContain('\n');
      const { request } = JSON.parse(line) as {
        request: { data: Record<string, unknown>; client_token: string; headers: unknown };
      };
      expect(request.data).toMatchObject({
        plain: audit.hash('one', `${CANARY}-text`),
        shown: 'shown-request',
        number: 5,
      });
      expect(request.data.secret).toBe(audit.hash('one', `${CANARY}-secret`));
      expect(request.client_token).toBe(audit.hash('one', `${CANARY}-token`));
      expect(request.headers).toEqual({ 'x-audited': [audit.hash('one', `${CANARY}-header`)] });
    }
  });

  it('writes lines of bounded length, whatever is in all parts of them', async () => {
    const { audit, device, enable } = await started();
    await enable('one');
    await enable('raw', { log_raw: 'true' });
    await audit.setHeader('X-Audited', false);
    const long = '$'.repeat(10_000);
    const texts = Array.from({ length: 250 }, (_, index) => long + String(index));
    const pairs = Object.fromEntries(texts.map((text) => [text, text]));
    const known = event();
    const named = { policies: texts, metadata: pairs, displayName: long };
    const all = {
      ...known,
      request: {
        ...known.request,
        path: long,
        data: { plain: texts },
        headers: { 'x-audited': texts, 'x-coffer-reason': long },
      },
      mount: { ...known.mount, path: long } as unknown as NonNullable<AuditEvent['mount']>,
      token: { ...known.token, ...named } as unknown as NonNullable<AuditEvent['token']>,
      decision: {
        effect: 'permit' as const,
        sudo: false,
        root: false,
        grantingPolicies: texts.map((name) => ({ name, namespaceId: 'root' })),
        reason: long,
      },
      publicRequestKeys: ['plain'],
      publicResponseKeys: texts,
      error: long,
      warnings: texts,
      response: {
        data: pairs,
        headers: pairs,
        wrapInfo: {
          token: long,
          accessor: long,
          wrappedAccessor: long,
          ttlSeconds: 60,
          creationTime: '2026-01-01T00:00:00Z',
          creationPath: long,
        },
      },
      auth: {
        clientToken: long,
        accessor: long,
        tokenPolicies: texts,
        entityId: '',
        ...named,
      } as unknown as NonNullable<AuditEvent['auth']>,
    };
    await audit.request(all);
    await audit.response(all);
    for (const line of device('one').lines) expect(Buffer.byteLength(line)).toBeLessThan(160 * 1024);
    for (const line of device('raw').lines) expect(Buffer.byteLength(line)).toBeLessThan(512 * 1024);
  });

  it('hashes under a salt of each device', async () => {
    const { audit, enable } = await started();
    await enable('one');
    await enable('two');
    expect(audit.hash('one', 'x')).toMatch(/^hmac-sha256:[0-9a-f]{64}$/);
    expect(audit.hash('one', 'x')).not.toBe(audit.hash('two/', 'x'));
    expect(() => audit.hash('three', 'x')).toThrow('unknown audit backend "three/"');
  });

  it('shows what the operator asked for: log_raw, hmac_accessor, prefix, list lengths', async () => {
    const { audit, device, enable } = await started();
    await enable('raw', { log_raw: 'true', prefix: '@cee: ' });
    await enable('accessor', { hmac_accessor: 'false', elide_list_responses: 'true' });
    const { request } = event();
    const list = {
      request: { ...request, operation: 'list' as const },
      response: { data: { keys: ['a', 'b'], key_info: { a: 1 } } },
    };
    await audit.response(event(list));
    expect(device('raw').lines[0]).toMatch(/^@cee: \{/);
    expect(device('raw').lines[0]).toContain(`${CANARY}-text`);
    expect(device('accessor').lines[0]).toContain(`"accessor":"${CANARY}-accessor"`);
    expect(device('accessor').lines[0]).toContain('"data":{"keys":2,"key_info":1}');
  });

  it.each(['__proto__', 'constructor', 'toString'])('writes lines though "%s" is to be audited', async (name) => {
    const { audit, device, enable } = await started();
    await enable('one');
    await audit.setHeader(name, false);
    await audit.request(event());
    expect(JSON.parse(device('one').lines[0] ?? '')).not.toHaveProperty('request.headers');
  });

  it('goes on while one device works, and refuses when none does', async () => {
    const { audit, device, enable, measured } = await started();
    await enable('one');
    await enable('two');
    device('one').mode = 'fails';
    await audit.request(event());
    expect(device('two').lines).toHaveLength(1);
    device('two').mode = 'fails';
    await expect(audit.request(event())).rejects.toThrow('no audit device accepted the entry');
    device('one').mode = 'works';
    await audit.request(event());
    // What it lacks, then what it has.
    expect(device('one').lines.map((line) => JSON.parse(line) as unknown)).toEqual([
      {
        time: expect.any(String),
        type: 'gap',
        since: expect.any(String),
        missing_lines: 2,
        chain: expect.objectContaining({ seq: 4 }),
      },
      expect.objectContaining({ type: 'request' }),
    ]);
    expect(measured['audit.entries_missed']).toBe(4);
  });

  it('answers when all devices that keep up have the entry', async () => {
    const { audit, device, enable } = await started();
    await enable('slow');
    await enable('fast');
    device('slow').mode = 'hangs';
    let answered = false;
    const request = Promise.resolve(audit.request(event())).then(() => (answered = true));
    await settled();
    expect([device('fast').lines.length, answered]).toEqual([1, false]);
    device('slow').release();
    await request;
  });

  it('waits a moment for a device that hangs while another works, once, and lets only so many lines wait', async () => {
    const { audit, clock, device, enable } = await started();
    await enable('slow');
    await enable('fast');
    device('slow').mode = 'hangs';
    const first = audit.request(event());
    await settled();
    await clock.advance(50);
    await first;
    for (let line = 0; line < 2; line++) await audit.request(event());
    expect(device('fast').lines).toHaveLength(3);
    await audit.disable('fast');
    const waiting = Array.from({ length: 9997 }, () => Promise.resolve(audit.request(event())));
    await expect(audit.request(event())).rejects.toThrow('no audit device accepted the entry');
    device('slow').release();
    await Promise.all(waiting);
    device('slow').mode = 'works';
    await audit.request(event());
    expect(device('slow').lines).toHaveLength(2);
  });

  it('asks nothing where no device is enabled', async () => {
    const { audit } = await started();
    expect(audit.enabled).toBe(false);
    expect(audit.request(event())).toBeUndefined();
  });

  it.each([
    [{ prefix: '#!/bin/sh\n' }, 'prefix'],
    [{ prefix: '<?php system(' }, 'prefix'],
    // Lines of cron.
    [{ prefix: '@reboot root sh ' }, 'prefix'],
    [{ prefix: '@reboot ' }, 'prefix'],
    [{ prefix: '0 0 1 1 0 root sh ' }, 'prefix'],
    [{ prefix: 'x'.repeat(65) }, 'prefix'],
    [{ format: 'xml' }, 'expected json or jsonx'],
    [{ exclude: '[{}]' }, 'exclude: expected'],
    [{ log_raw: 'yes' }, 'log_raw'],
    [{ hmac_accessor: '' }, 'hmac_accessor'],
  ])('refuses the options %j', async (options, text) => {
    const { audit, enable } = await started();
    await expect(enable('one', options)).rejects.toThrow(text);
    expect(audit.list()).toEqual([]);
  });

  it('refuses unknown types and paths in use', async () => {
    const { audit, enable } = await started();
    await expect(audit.enable('x', 'syslog', '', false, {})).rejects.toThrow('unknown backend type: "syslog"');
    await enable('one');
    for (const path of ['one', '/one/', 'one/two']) await expect(enable(path)).rejects.toThrow('path already in use');
  });

  it('forgets a device whose enabling could not be stored', async () => {
    const { audit, device, enable, store } = await started();
    store.write = () => Promise.reject(new Error('no leader'));
    await expect(enable('one')).rejects.toThrow('no leader');
    expect(audit.list()).toEqual([]);
    expect(device('one').closed).toBe(true);
  });

  it('follows on other nodes: new devices, ended ones, ones made anew, headers', async () => {
    const { audit, enable, node } = await started();
    const other = node();
    await other.audit.start();
    await enable('one');
    await audit.setHeader('x-audited', false);
    await settled();
    await other.audit.request(event());
    expect(other.device('one').lines[0]).toContain(`"headers":{"x-audited":["${CANARY}-header"]}`);
    expect(other.audit.hash('one', 'x')).toBe(audit.hash('one', 'x'));
    const before = other.device('one');
    await audit.disable('one');
    await enable('one');
    await settled();
    expect(before.closed).toBe(true);
    expect(other.audit.hash('one', 'x')).toBe(audit.hash('one', 'x'));
    await audit.disable('one');
    await settled();
    expect(other.audit.enabled).toBe(false);
  });

  it('says that it is reloading until a reload has succeeded, and tries again', async () => {
    const { clock, enable, node } = await started();
    const other = node();
    await other.audit.start();
    other.failing.reads = true;
    await enable('one');
    await settled();
    expect([other.audit.isReloading, other.audit.enabled]).toEqual([true, false]);
    other.failing.reads = false;
    await clock.advance(5000);
    await settled();
    expect([other.audit.isReloading, other.audit.enabled]).toEqual([false, true]);
  });

  it('does not become active without a device whose reload failed', async () => {
    const { enable, node } = await started();
    const other = node();
    await other.audit.start();
    other.failing.reads = true;
    await enable('one');
    await settled();
    await expect(other.audit.activate()).rejects.toThrow('no disk');
    other.failing.reads = false;
    await other.audit.activate();
    expect([other.audit.isReloading, other.audit.enabled]).toEqual([false, true]);
  });

  it('takes a device that was made anew in one batch for another', async () => {
    const { audit, device, enable, transactor } = await started();
    await enable('one');
    const before = device('one');
    const [record] = audit.list();
    const anew = { ...record, salt: 'bmV3' } as AuditDeviceRecord;
    await transactor.run((tx) => {
      tx.put('core/audit/one/', encodeJson(anew));
      tx.put(CLUSTER_RECORD, encodeJson({ id: 'c', name: 'cluster', auditDevices: { revision: 9, devices: [anew] } }));
    });
    await settled();
    expect(before.closed).toBe(true);
    expect(audit.hash('one', 'x')).toBe(new Hasher(Buffer.from('new')).hash('x'));
  });

  it('refuses requests on a node where no stored device can be opened', async () => {
    const { enable, node } = await started();
    await enable('one');
    const other = node();
    other.broken.add('one');
    await other.audit.start();
    expect(other.audit.enabled).toBe(true);
    await expect(other.audit.request(event())).rejects.toThrow('no audit device accepted the entry');
  });

  it('tries again to open what could not be opened, while the others work and after a SIGHUP', async () => {
    const { enable, node, clock } = await started();
    await enable('a');
    await enable('b');
    const restarted = node();
    restarted.broken.add('a').add('b');
    await restarted.audit.start();
    await expect(restarted.audit.request(event())).rejects.toThrow('no audit device accepted the entry');
    restarted.broken.delete('b');
    await clock.advance(5_000);
    await restarted.audit.request(event());
    expect(restarted.device('b').lines).toHaveLength(2);
    expect(restarted.devices.has('a')).toBe(false);
    expect(restarted.audit.list().map(({ path }) => path)).toEqual(['a/', 'b/']);
    // The waits grow: nothing happens before the next one is over.
    restarted.broken.delete('a');
    await clock.advance(9_999);
    expect(restarted.devices.has('a')).toBe(false);
    await clock.advance(1);
    await restarted.audit.request(event());
    expect(restarted.device('a').lines).toHaveLength(2);
    const other = node();
    other.broken.add('a');
    await other.audit.start();
    other.broken.clear();
    await other.audit.reopen();
    expect(other.device('a').lines).toEqual([]);
    await other.audit.stop();
    await restarted.audit.stop();
    await clock.advance(600_000);
    expect(restarted.device('a').closed).toBe(true);
  });

  it('tries no more to open a device that was disabled', async () => {
    const { enable, node, clock, audit } = await started();
    await enable('a');
    const restarted = node();
    restarted.broken.add('a');
    await restarted.audit.start();
    await audit.disable('a');
    await settled();
    expect(restarted.audit.enabled).toBe(false);
    restarted.broken.clear();
    await clock.advance(600_000);
    expect(restarted.devices.has('a')).toBe(false);
  });

  it('opens all files anew, even after one failed', async () => {
    const { audit, device, enable } = await started();
    await enable('one');
    await enable('two');
    device('one').mode = 'fails';
    await audit.reopen();
    expect(device('two').reopened).toBe(1);
  });
});

describe('the room for audit logs', () => {
  const NEARLY_FULL = 'warn the disk of an audit device is nearly full';

  it('is that of the fullest disk, and is warned of once each time that it becomes scarce', async () => {
    const { audit, device, enable, clock, told } = await started();
    for (const name of ['pipe', 'roomy', 'tight']) await enable(name);
    await clock.advance(5_000);
    await settled();
    expect(audit.figures.freeBytes).toBeUndefined();
    device('roomy').freeBytes = 5e9;
    for (const [round, freeBytes] of [2e8, 1e8, 4e9, 2e8].entries()) {
      device('tight').freeBytes = freeBytes;
      await clock.advance(5_000);
      await settled();
      expect(audit.figures.freeBytes).toBe(freeBytes);
      expect(told.filter((text) => text === NEARLY_FULL)).toHaveLength(round < 3 ? 1 : 2);
    }
    await audit.stop();
    const { measured } = device('tight');
    await clock.advance(60_000);
    expect(device('tight').measured).toBe(measured);
  });

  it('is not asked for again while a disk does not answer, and is unknown of one that fails', async () => {
    const { audit, device, enable, clock } = await started();
    await enable('a');
    device('a').freeBytes = 5e9;
    device('a').mode = 'hangs';
    await clock.advance(60_000);
    expect(device('a').measured).toBe(1);
    device('a').mode = 'works';
    device('a').release();
    await settled();
    expect(audit.figures.freeBytes).toBe(5e9);
    device('a').mode = 'fails';
    await clock.advance(5_000);
    await settled();
    expect(audit.figures.freeBytes).toBeUndefined();
  });
});
