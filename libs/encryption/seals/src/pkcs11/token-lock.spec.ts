import { randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { systemClock } from '@coffer/kernel';
import { NEVER_ABORTED } from '@coffer/sdk';
import { LibraryProcess } from './library-process.ts';
import type { Answer } from './messages.ts';
import { proxyToken } from './proxy-token.fixture.ts';

const { hsm, library, logins } = proxyToken();
const LOCK = ['--type=data', '--label=coffer-login-lock'];
const HOUR_MS = 3_600_000;

const lockCount = (): number => hsm.tool('--list-objects').split('coffer-login-lock').length - 1;
const lockValue = (ageMs: number): string => `${randomUUID()} ${String(systemClock.nowMs() - ageMs)}`;

function addLock(value: string): void {
  const file = join(hsm.folder, 'value');
  writeFileSync(file, value);
  hsm.tool('--write-object', file, ...LOCK);
}

function logIn(mode = ''): Promise<Answer> {
  process.env.PROXY_MODE = mode;
  const child = new LibraryProcess(systemClock);
  const access = { library, slot: undefined, tokenLabel: hsm.label, pin: hsm.pin };
  return child.ask({ access, work: { kind: 'login', isExclusive: true } }, NEVER_ABORTED).finally(() => child.end());
}

afterEach(() => {
  while (lockCount() > 0) hsm.tool('--delete-object', ...LOCK);
});

it('tries no PIN while another node holds the lock', async () => {
  addLock(lockValue(-10_000));
  expect(await logIn()).toMatchObject({ failure: expect.stringContaining('another node'), isUnattempted: true });
  expect([logins(), lockCount()]).toEqual(['', 1]);
});

it('removes expired locks, also of a clock that was ahead, and no other object', async () => {
  for (const value of [lockValue(HOUR_MS), lockValue(-HOUR_MS), 'other']) addLock(value);
  expect(await logIn()).toHaveProperty('warning', undefined);
  expect([logins(), lockCount()]).toEqual(['1', 1]);
});

it('logs in with a warning where objects need a login', async () => {
  expect(await logIn('no-public-objects')).toHaveProperty('warning', expect.stringContaining('CKR_USER_NOT_LOGGED_IN'));
  expect(logins()).toBe('1');
});

it('adds no lock to one that cannot be removed', async () => {
  addLock(lockValue(HOUR_MS));
  expect(await logIn('no-destroy')).toHaveProperty('warning', expect.stringContaining('C_DestroyObject'));
  expect([logins(), lockCount()]).toEqual(['1', 1]);
});
