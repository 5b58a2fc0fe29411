import { badRequest, defineIntent, definePath, defineTask, field } from '@coffer/sdk';
import type { MountContext } from '@coffer/sdk';
import { openEngine } from './open-engine.ts';
import type { OpenEngine } from './open-engine.ts';

let engine: OpenEngine;
let events: string[];
/** Each step waits for the gate of its name, if there is one. */
let gates: Map<string, PromiseWithResolvers<void>>;

async function step(name: string): Promise<void> {
  events.push(name);
  await gates.get(name)?.promise;
}
function gate(name: string): PromiseWithResolvers<void> {
  const created = Promise.withResolvers<void>();
  gates.set(name, created);
  return created;
}
/** What has happened since the last call. */
async function happened(ms = 0): Promise<string[]> {
  await engine.clock.advance(ms);
  return events.splice(0);
}

const creating = defineIntent('user', {
  resource: ({ name }) => name,
  undo: (_: MountContext, { name }: { name: string }) => step(`undo ${name}`),
});
const path = definePath('users/:name', {
  fields: { name: field.name('Name.'), times: field.int('Number of effects.', { default: 1 }) },
  help: { synopsis: 'Creates a user.' },
  update: {
    summary: 'Create a user',
    handler: async (_: MountContext, { name, times }, { outside }): Promise<undefined> => {
      for (let count = 0; count < times; count++)
        await outside(creating, async (begin) => {
          await begin({ name });
          await step(`create ${name}`);
        });
    },
  },
});
const retrying = defineTask('retry', {
  run: async (mount: MountContext, name) => {
    (await creating.record(mount, { name })).abandon();
    await step(`retry ${name}`);
    const intent = await creating.record(mount, { name });
    await mount.transact((view) => intent.settle(view));
    await step(`stored ${name}`);
  },
});
const failEarlierAttempt = async (name: string) => (await creating.record(engine.mount, { name })).abandon();

beforeEach(async () => {
  events = [];
  gates = new Map();
  engine = await openEngine<MountContext>({
    help: { synopsis: 'Creates users.', description: 'All.' },
    paths: [path],
    intentTypes: [creating],
    taskTypes: [retrying],
    create: (mount) => mount,
  });
});
afterEach(() => engine.close());

it.each(['succeeds', 'fails'])('delays a rollback until the attempt on its resource %s', async (outcome) => {
  const created = gate('create ann');
  const request = Promise.allSettled([engine.update('users/ann')]);
  expect(await happened()).toEqual(['create ann']);
  for (const name of ['ANN', 'bob']) await failEarlierAttempt(name);
  expect(await happened()).toEqual(['undo bob']);
  if (outcome === 'succeeds') created.resolve();
  else created.reject(badRequest('no'));
  await request;
  expect(await happened()).toEqual(outcome === 'succeeds' ? ['undo ANN'] : ['undo ANN', 'undo ann']);
});

it.each(['succeeds', 'fails'])('delays an attempt until the rollback on its resource %s', async (outcome) => {
  const undone = gate('undo ann');
  await failEarlierAttempt('ann');
  expect(await happened()).toEqual(['undo ann']);
  const requests = Promise.all([engine.update('users/ann'), engine.update('users/bob')]);
  expect(await happened()).toEqual(['create bob']);
  if (outcome === 'succeeds') undone.resolve();
  else undone.reject(new Error('no response'));
  await requests;
  expect(await happened()).toEqual(['create ann']);
});

it('waits for an effect that outlasts its request, since it may still store its result', async () => {
  const created = gate('create ann');
  const request = Promise.allSettled([engine.update('users/ann')]);
  expect(await happened(200_000)).toEqual(['create ann']);
  expect(await request).toMatchObject([{ reason: { code: 'gateway-timeout' } }]);
  created.resolve();
  expect(await happened(10_000)).toContain('undo ann');
});

it('lets a request begin a second effect on a resource while a rollback waits', async () => {
  const created = gate('create ann');
  const request = engine.update('users/ann', { times: 2 });
  expect(await happened()).toEqual(['create ann']);
  await failEarlierAttempt('ann');
  expect(await happened()).toEqual([]);
  created.resolve();
  expect(await happened()).toEqual(['create ann', 'undo ann']);
  await request;
});

it('lets other attempts begin while a rollback waits', async () => {
  const created = gate('create ann');
  const first = engine.update('users/ann');
  expect(await happened()).toEqual(['create ann']);
  await failEarlierAttempt('ann');
  expect(await happened()).toEqual([]);
  await Promise.race([engine.update('users/Ann'), engine.clock.advance(0)]);
  expect(await happened()).toEqual(['create Ann']);
  created.resolve();
  await first;
  expect(await happened()).toEqual(['undo ann']);
});

it('runs the rollbacks of one resource together, so that slow ones do not add up', async () => {
  const undone = gate('undo ann');
  for (const name of ['ann', 'ann']) await failEarlierAttempt(name);
  expect(await happened()).toEqual(['undo ann', 'undo ann']);
  undone.resolve();
});

it('lets a task try again while the rollback of its first attempt waits', async () => {
  const retried = gate('retry ann');
  await engine.mount.transact((view) => retrying.at(engine.mount, view, 'ann', 0));
  expect(await happened()).toEqual(['retry ann']);
  retried.resolve();
  expect(await happened()).toEqual(['stored ann', 'undo ann']);
});
