import { parseDuration, systemClock } from '@coffer/kernel';
import { isRoot } from '../issuer.ts';
import type { Finding, Status } from './finding.ts';
import type { HealthCheck } from './health-check.ts';

export const enableAutoTidy: HealthCheck = {
  name: 'enable_auto_tidy',
  settings: {
    interval_duration_critical: '7d',
    interval_duration_warning: '2d',
    pause_duration_critical: '1s',
    pause_duration_warning: '200ms',
  },
  async run(mount, settings) {
    const config = await mount.read('config/auto-tidy');
    const endpoint = mount.endpoint('config/auto-tidy');
    if (config['enabled'] !== true) {
      const message = 'Auto-tidy is disabled: enable it, or storage grows without limit.';
      return [{ status: 'informational', endpoint, message }];
    }
    const findings = ['interval_duration', 'pause_duration'].flatMap((name): Finding[] => {
      const value = String(config[name]);
      const ms = Number(parseDuration(value) / 1_000_000n);
      const status = (['critical', 'warning'] as const).find((one) => ms >= settings.milliseconds(`${name}_${one}`));
      return status ? [{ status, endpoint, message: `${name} is long (${value}): tidying may not keep up.` }] : [];
    });
    return findings.length > 0 ? findings : [{ status: 'ok', endpoint, message: 'Auto-tidy is enabled.' }];
  },
};

export const tidyLastRun: HealthCheck = {
  name: 'tidy_last_run',
  settings: { last_run_critical: '7d', last_run_warning: '2d' },
  async run(mount, settings) {
    const { time_finished: finished } = await mount.read('tidy-status');
    const endpoint = mount.endpoint('tidy-status');
    if (typeof finished !== 'string')
      return [{ status: 'critical', endpoint, message: 'The mount was never tidied: enable auto-tidy.' }];
    const ageMs = systemClock.nowMs() - Date.parse(finished);
    const status = (['critical', 'warning'] as const).find((one) => ageMs > settings.milliseconds(`last_run_${one}`));
    return [{ status: status ?? 'ok', endpoint, message: `The mount was last tidied on ${finished.slice(0, 10)}.` }];
  },
};

const CERTIFICATES_MAX = 15_000_000;

export const tooManyCerts: HealthCheck = {
  name: 'too_many_certs',
  settings: { count_critical: 250_000, count_warning: 50_000 },
  async run(mount, settings) {
    const { length } = await mount.names('certs');
    const isOver = (status: Status): boolean => length >= settings.count(`count_${status}`, CERTIFICATES_MAX);
    const status = (['critical', 'warning'] as const).find(isOver) ?? 'ok';
    return [{ status, endpoint: mount.endpoint('certs'), message: `The mount stores ${String(length)} certificates.` }];
  },
};

export const enableAcmeIssuance: HealthCheck = {
  name: 'enable_acme_issuance',
  settings: {},
  async run(mount) {
    const endpoint = mount.endpoint('config/acme');
    if ((await mount.read('config/acme'))['enabled'] !== true) {
      const issuers = [...(await mount.issuers()).values()];
      return issuers.every(isRoot)
        ? [
            {
              status: 'not_applicable',
              endpoint,
              message: 'The mount has no intermediate CA that could issue certificates through ACME.',
            },
          ]
        : [
            {
              status: 'informational',
              endpoint,
              message: 'Enable ACME, so that servers can renew their certificates automatically.',
            },
          ];
    }
    const { path } = await mount.read('config/cluster');
    const isSet = typeof path === 'string' && path.startsWith('https://');
    const message = isSet
      ? `Clients get certificates through ACME at ${path}/acme/directory.`
      : 'ACME is enabled but cannot work: path in config/cluster must be an https:// URL.';
    return [{ status: isSet ? 'ok' : 'warning', endpoint: mount.endpoint('config/cluster'), message }];
  },
};
