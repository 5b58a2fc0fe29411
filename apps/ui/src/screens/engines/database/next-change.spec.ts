import { nowMs } from '../../../clock.ts';
import { nextChange } from './next-change.ts';

const HOUR_MS = 3_600_000;
const role = { username: 'billing', rotation_period: 24 * 3600 };
const changed = (hoursAgo: number): { readonly last_vault_rotation: string } => ({
  last_vault_rotation: new Date(nowMs() - hoursAgo * HOUR_MS).toISOString(),
});

it('says when a password changes by itself', () => {
  expect(nextChange({ ...role, ...changed(20.5) })).toMatch(/^in 3 h \d\d min, \d+ \w+ \d{4}/);
  expect(nextChange({ ...role, ...changed(25) })).toBe('due');
  expect(nextChange(role)).toBe('every 24 h');
  expect(nextChange({ username: 'billing', rotation_schedule: '0 3 * * SAT' })).toBe('on schedule “0 3 * * SAT”, UTC');
});
