import type { ApiClient } from '@coffer/api-client';
import type { Entries } from '../translate/entries.ts';
import type { Found, Step } from '../translate/found.ts';
import { keyedDigest } from './objects.ts';
import type { Part } from './part.ts';
import { digestOf } from './pending.ts';
import { compare } from './plan.ts';
import type { Action, Planning } from './plan.ts';
import type { Survey } from './survey.ts';

const MOUNT: Step = { what: 'mount', path: 'sys/mounts/mq', body: {} };
const CONNECTION: Step = { what: 'connection', path: 'mq/config/connection', body: {}, seen: 'never' };
const ROLE: Step = { what: 'roles', path: 'mq/roles/a', body: {} };

/** The actions for an empty cluster, by object. @param pending as an earlier release recorded them */
async function actionsOf(
  steps: readonly Step[],
  more: Partial<Part> = {},
  pending?: readonly string[],
): Promise<Readonly<Record<string, Action>>> {
  const part: Part = {
    name: 'mq/ (rabbitmq)',
    client: { settings: {} } as ApiClient,
    entries: {} as Entries,
    found: async function* (): AsyncGenerator<Found> {
      yield* await Promise.resolve(steps);
    },
    ...more,
  };
  const planning = {
    here: { cameAt: () => undefined, pendingOf: () => pending && new Set(pending) },
    journal: { records: new Map(), parts: new Set(), hasFinished: false },
    reader: { read: () => Promise.resolve(undefined), digest: keyedDigest(Buffer.from('key')) },
    overwrite: false,
  } as unknown as Planning;
  const survey = { noteStep: () => Promise.resolve(), finishPart: () => undefined } as unknown as Survey;
  const { actions } = await compare([part], planning, survey, () => undefined);
  return Object.fromEntries([...actions].map(([key, action]) => [key.trim(), action]));
}

describe('compare', () => {
  it('creates what cannot be read back in a new mount', async () => {
    expect(await actionsOf([CONNECTION], { mount: MOUNT, mountId: 'sys/mounts/mq' })).toEqual({
      'sys/mounts/mq': 'create',
      'mq/config/connection': 'create',
    });
  });

  it("rejects it in a mount of Coffer's own", async () => {
    expect(await actionsOf([CONNECTION])).toEqual({
      'mq/config/connection': { rejected: expect.stringContaining('write it by hand') as unknown },
    });
  });

  it('rejects what an existing object forbids', async () => {
    expect(await actionsOf([{ ...ROLE, refusal: () => 'it leads elsewhere' }])).toEqual({
      'mq/roles/a': { rejected: 'it leads elsewhere' },
    });
  });

  it('retries only what an earlier release recorded as rejected', async () => {
    const rejected = { ...ROLE, path: 'mq/roles/b' };
    expect(await actionsOf([ROLE, rejected], {}, [digestOf(rejected)])).toEqual({ 'mq/roles/b': 'create' });
  });
});
