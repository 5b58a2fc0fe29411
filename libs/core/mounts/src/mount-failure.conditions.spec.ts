import { ROOT_NAMESPACE } from '@coffer/sdk';
import { mountTainted, mountUnavailable, taskFailing } from './mount-failure.conditions.ts';
import { active, kv, settled } from './mounts-world.fixture.ts';

it('the next leader reports a failed task before its retry, until it is planned anew', async () => {
  const { mounts, engineAt, failing, time, advance, node } = await active();
  await mounts.enable(kv('a'));
  const { transact, tasks } = engineAt('a/').context;
  failing.add('turn x a/');
  await transact((view) => tasks.at(view, 'turn', 'x', time.nowMs));
  await advance(0);
  mounts.deactivate();
  const next = node(true).mounts;
  await next.start();
  await next.activate();
  expect(await taskFailing.detect(next, ROOT_NAMESPACE)).toMatchObject([{ path: 'a/', sinceMs: time.nowMs }]);
  await transact((view) => tasks.at(view, 'turn', 'x', time.nowMs + 1000));
  expect(await taskFailing.detect(next, ROOT_NAMESPACE)).toEqual([]);
});

it('a mount is reported as tainted once disabling it has failed, also in a namespace without work', async () => {
  const { mounts, held, node } = await active();
  const namespace = { id: 'abcdef', path: 'team/' };
  held.loading = Promise.resolve({ help: { synopsis: 'x', description: 'x' }, paths: [], create: () => null });
  await mounts.found(ROOT_NAMESPACE, namespace, () => undefined);
  await mounts.enable(kv('a', { namespace }));
  const revocation = Promise.withResolvers<void>();
  held.revoke = revocation.promise;
  const disabling = mounts.disable('secret', namespace, 'a');
  await settled();
  expect(await mountTainted.detect(mounts, ROOT_NAMESPACE)).toEqual([]);
  revocation.reject(new Error('down'));
  await expect(disabling).rejects.toThrow('(condition: mount-tainted)');
  const next = node(true).mounts;
  await next.start();
  expect(await mountTainted.detect(next, ROOT_NAMESPACE)).toMatchObject([{ namespace, path: 'a/' }]);
});

it('a built-in engine that does not start is unavailable', async () => {
  const { mounts, failing } = await active();
  failing.add('create a/');
  await mounts.enable(kv('a'));
  expect(await mountUnavailable.detect(mounts, ROOT_NAMESPACE)).toMatchObject([{ path: 'a/' }]);
});
