import { fileURLToPath } from 'node:url';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { NodeSubject } from '../conditions/node-subject.ts';
import { backupCheck } from './backup.checks.ts';

const NOW_MS = 26 * 3_600_000;
const file = fileURLToPath(import.meta.url);

it.each([
  ['a bucket', {}, file, /^\[\]$/],
  ['another device', { lastUrl: file }, '/dev', /^\[\]$/],
  ['the same device', { lastUrl: file }, file, /same device/],
  ['a file on another node', { lastUrl: `${file}.snap` }, file, /isUnknown.*cannot find/],
  ['an old snapshot', { lastEndMs: 1 }, file, /25 hours/],
  ['a failure', { lastError: 'denied' }, file, /failing/],
  ['database storage', {}, undefined, /isUnknown.*database/],
])('evaluates %s', async (_, change, dataDirectory, expected) => {
  const status = { lastUrl: 's3://a/b', lastError: '', lastEndMs: NOW_MS, ...change };
  const subject = {
    node: {},
    life: {},
    snapshots: { schedules: { names: () => ['daily'], status: () => status } },
    parts: { deployment: { dataDirectory }, clock: { nowMs: () => NOW_MS } },
  } as unknown as NodeSubject;
  expect(JSON.stringify(await backupCheck.detect(subject, ROOT_NAMESPACE))).toMatch(expected);
});
