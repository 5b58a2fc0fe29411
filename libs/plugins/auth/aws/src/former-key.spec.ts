import { openEngine } from '@coffer/testing';
import type { AwsMount } from './aws-mount.ts';
import { AwsMethod } from './aws.engine.ts';
import { removingFormerKey } from './rotate-root.path.ts';

it.each([
  ['FORMER', 'kept'],
  ['OTHER', 'deleting'],
])('the former key, if %s is configured while replication is awaited: %s', async (configured, expected) => {
  const engine = await openEngine(new AwsMethod());
  const configure = (access_key: string) => engine.update('config/client', { access_key, secret_key: 'secret' });
  await configure('ROTATED');
  const aws = {
    mount: { view: engine.mount.view, system: { replicated: () => configure(configured) } },
    ownAccount: () => Promise.reject(new Error('deleting')),
  } as unknown as AwsMount;
  const run = removingFormerKey.run(aws, 'FORMER/coffer', { signal: new AbortController().signal } as never);
  const outcome = await Promise.resolve(run).then(
    () => 'kept',
    (error: Error) => error.message,
  );
  await engine.close();
  expect(outcome).toBe(expected);
});
