import { Readable } from 'node:stream';
import { leaseRecords } from '@coffer/core-leases';
import { RevocationChecks } from './revocation-checks.ts';
import type { ComparedHistories } from './revocation-checks.ts';

const END_MS = 1000;

/** @param parents of the tokens in one state */
const view = (parents: Record<string, string>) => ({
  getParsed(key: string) {
    const parent = parents[key.replace('sys/token/id/', '')];
    return parent === undefined ? undefined : { parent, path: 'login', namespace: { id: 'root' } };
  },
});

/** By default the three tokens ended on the former primary, and the new one has renewed the topmost. */
const checks = (dueMs: number, more: object = {}) =>
  new RevocationChecks({
    endMs: END_MS,
    isLogComplete: true,
    replaced: view({}),
    surviving: view({ top: '', middle: 'top', leaf: 'middle' }),
    isFromBeforeFork: (key: string) => !key.endsWith('top'),
    loggedKeys: () => Readable.from([leaseRecords.dueKey(dueMs, 'root', 'login/htop')]),
    lostKeys: () => Readable.from(['sys/token/id/leaf']),
    ...more,
  } as unknown as ComparedHistories);

describe('a token that ended on the former primary', () => {
  it.each(['top', 'leaf'])('may have expired only if it or an ancestor was due there: %s', async (id) => {
    expect(await checks(END_MS).tokenMayHaveExpired(id)).toBe(true);
    expect(await checks(END_MS + 1).tokenMayHaveExpired(id)).toBe(false);
  });

  it('may have expired if the new primary has written the token, and not its lease', async () => {
    const isFromBeforeFork = (key: string) => key !== 'sys/token/id/top';
    expect(await checks(END_MS, { isFromBeforeFork }).tokenMayHaveExpired('leaf')).toBe(true);
  });

  it('was revoked if the new primary has only rescheduled its lease', async () => {
    const isFromBeforeFork = (key: string) => !key.startsWith('sys/expire/');
    expect(await checks(END_MS, { isFromBeforeFork }).tokenMayHaveExpired('leaf')).toBe(false);
  });

  it('was revoked if its renewed ancestor outlived it', async () => {
    expect(await checks(END_MS, { replaced: view({ top: '' }) }).tokenMayHaveExpired('leaf')).toBe(false);
  });

  it('may have expired if nothing is known of its parent', async () => {
    expect(
      await checks(0, { isLogComplete: false, surviving: view({ leaf: 'middle' }) }).tokenMayHaveExpired('leaf'),
    ).toBe(true);
  });

  it('has survivors if any descendant became an orphan', async () => {
    expect(await checks(0, { replaced: view({ leaf: '' }) }).hasSurvivors('top')).toBe(true);
    expect(await checks(0).hasSurvivors('top')).toBe(false);
  });
});
