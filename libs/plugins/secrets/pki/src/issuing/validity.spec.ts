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

  it.each([
    ['ttl-limited', 0.5, 3],
    ['a latest end', 5, 7],
  ])('end within what the role allows by %s', async (bound, within, beyond) => {
    const role = { not_after_bound: bound === 'ttl-limited' ? bound : at(6) };
    expect(time((await issue(role, { not_after: at(within) })).validTo)).toBe(at(within));
    await expect(issue(role, { not_after: at(beyond) })).rejects.toThrow('this role allows');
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
    [{ not_before_bound: '' }, 'not_before_bound'],
    [{ allowed_ip_sans_cidr: '10.0.0.1' }, 'allowed_ip_sans_cidr'],
  ])('and other bounds are known when a role is written: %j', async (sent, field) => {
    await expect(engine.update('roles/r', sent)).rejects.toThrow(field);
  });

  it('leave common names to be checked where nothing else is said', async () => {
    await engine.update('roles/r', { cn_validations: '' });
    expect((await engine.read('roles/r'))?.data).toMatchObject({ cn_validations: ['email', 'hostname'] });
  });
});
