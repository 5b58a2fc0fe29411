import { X509Certificate } from 'node:crypto';
import { openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { PkiEngine } from '../pki.engine.ts';
import { roles } from './role.ts';

const HOUR_MS = 3_600_000;

describe('the times of certificates', () => {
  let engine: OpenEngine;
  beforeEach(async () => {
    engine = await openEngine(new PkiEngine());
    await engine.update('root/generate/internal', { common_name: 'Top', key_type: 'ec', ttl: '700h' });
  });
  afterEach(() => engine.close());

  /** In hours from now, without parts of a second: certificates have none. */
  const at = (hours: number): string =>
    `${new Date(engine.clock.nowMs() + hours * HOUR_MS).toISOString().slice(0, 19)}Z`;
  const issue = async (role: Record<string, unknown>, sent: Record<string, unknown>): Promise<X509Certificate> => {
    await engine.update('roles/r', { allow_any_name: true, key_type: 'ec', ttl: '1h', max_ttl: '2h', ...role });
    const answer = await engine.update('issue/r', { common_name: 'a.example', ...sent });
    return new X509Certificate(String(answer?.data?.certificate));
  };
  const time = (text: string): string => `${new Date(text).toISOString().slice(0, 19)}Z`;

  it('are those of the role where it names them, whatever the caller says', async () => {
    const role = { not_before: at(-5), not_after: at(9), not_before_bound: 'forbid', not_after_bound: 'forbid' };
    const certificate = await issue(role, { not_before: at(-50), not_after: at(90) });
    expect([certificate.validFrom, certificate.validTo].map(time)).toEqual([at(-5), at(9)]);
    await expect(issue(role, { ttl: '2h' })).rejects.toThrow('Either ttl or not_after');
  });

  it('may end as late as a ttl could, and no later', async () => {
    expect(time((await issue({}, { not_after: at(2) })).validTo)).toBe(at(2));
    await expect(issue({}, { not_after: at(2.01) })).rejects.toThrow(/^not_after: .*max_ttl.*not_after_bound=permit/);
  });

  it("end within the mount's maximum if the role has none", async () => {
    await engine.update('issuer/default', { leaf_not_after_behavior: 'permit' });
    const hours = engine.mount.system.maxLeaseTtlSeconds() / 3600;
    expect(time((await issue({ max_ttl: 0 }, { not_after: at(hours) })).validTo)).toBe(at(hours));
    await expect(issue({ max_ttl: 0 }, { not_after: at(hours + 1) })).rejects.toThrow("the mount's max_lease_ttl");
  });

  it('end within both max_ttl and a latest end', async () => {
    await expect(issue({ not_after_bound: at(6) }, { not_after: at(5) })).rejects.toThrow('max_ttl');
    await expect(issue({ not_after_bound: at(1.5) }, { not_after: at(2) })).rejects.toThrow('this role allows');
  });

  it('may end later with not_after_bound=permit, which a patch of another field keeps', async () => {
    expect(time((await issue({ not_after_bound: 'permit' }, { not_after: at(90) })).validTo)).toBe(at(90));
    const patched = await engine.patch('roles/r', { ttl: '30m' });
    expect(patched?.data).toMatchObject({ not_after_bound: 'permit' });
    expect((await engine.read('roles/r'))?.data).toEqual(patched?.data);
    await engine.patch('roles/r', { not_after_bound: 'ttl-limited' });
    await expect(engine.update('issue/r', { common_name: 'a.example', not_after: at(90) })).rejects.toThrow('max_ttl');
  });

  it('end within max_ttl in a role that was stored when permit was the default', async () => {
    await issue({}, {});
    const role = (await engine.read('roles/r'))?.data;
    await engine.mount.transact((view) => view.putJson('role/r', { ...role, not_after_bound: 'permit' }));
    const issueLate = () => engine.update('issue/r', { common_name: 'a.example', not_after: at(90) });
    expect((await engine.read('roles/r'))?.data).toEqual({ ...role, not_after_bound: 'ttl-limited' });
    await expect(issueLate()).rejects.toThrow('max_ttl');
    await engine.patch('roles/r', { ttl: '30m' });
    await expect(issueLate()).rejects.toThrow('max_ttl');
    await engine.patch('roles/r', { not_after_bound: 'permit' });
    expect((await issueLate())?.data?.expiration).toBe(Date.parse(at(90)) / 1000);
  });

  it('may lack their zone in a role that an earlier version stored', async () => {
    await issue({}, {});
    await engine.mount.transact(async (view) => {
      const role = await roles.get(view, 'r');
      if (role) roles.put(view, 'r', { ...role, not_after: at(5).slice(0, -1), not_after_bound: at(6).slice(0, -1) });
    });
    const answer = await engine.update('issue/r', { common_name: 'a.example' });
    expect(answer?.data?.expiration).toBe(Date.parse(at(5)) / 1000);
  });

  it('end by a TTL within the latest end, too', async () => {
    await expect(issue({ not_after_bound: at(1.5) }, { ttl: '2h' })).rejects.toThrow('this role allows');
  });

  it('begin within what the role allows', async () => {
    const role = { not_before_bound: 'duration', not_before_duration: '2h' };
    expect(time((await issue(role, { not_before: at(-1) })).validFrom)).toBe(at(-1));
    await expect(issue(role, { not_before: at(-3) })).rejects.toThrow('allows no time before');
    await expect(issue({ not_before_bound: 'forbid' }, { not_before: at(-1) })).rejects.toThrow('not allowed');
  });

  it.each([
    ['not_after', '2030-02-30T00:00:00Z'],
    ['not_after', '9999-12-31T23:59:59-01:00'],
    ['not_before', '0000-01-01T00:00:00+01:00'],
    ['not_before', '2020-01-01T00:00:00'],
  ])('are times of the calendar that a certificate can hold: no %s %s', async (field, text) => {
    await engine.update('issuer/default', { leaf_not_after_behavior: 'permit' });
    await expect(issue({}, { [field]: text })).rejects.toThrow(`${field}: parsing time`);
  });

  it.each([
    [{ not_after: '2030-02-30T00:00:00Z' }, 'not_after'],
    [{ not_before: '2030-01-01' }, 'not_before'],
    [{ not_after_bound: 'words' }, 'not_after_bound'],
    [{ not_before_bound: 'words' }, 'not_before_bound'],
    [{ allowed_ip_sans_cidr: '10.0.0.1' }, 'allowed_ip_sans_cidr'],
  ])('and other bounds are known when a role is written: %j', async (sent, field) => {
    await expect(engine.update('roles/r', sent)).rejects.toThrow(field);
  });

  it('leave common names to be checked where nothing else is said', async () => {
    await engine.update('roles/r', { cn_validations: '' });
    expect((await engine.read('roles/r'))?.data).toMatchObject({ cn_validations: ['email', 'hostname'] });
  });
});
