import { ApiClient } from '@coffer/api-client';
import type { RawAnswer } from '@coffer/api-client';
import { spacesFrom } from './space.ts';
import type { Space } from './space.ts';

class BehindIngress extends ApiClient {
  override sendRaw(): Promise<RawAnswer> {
    return Promise.resolve({ status: 404, headers: {}, body: Buffer.from('{"message":"no Route matched"}') });
  }
}

it("does not plan to create a namespace after an ingress's 404", async () => {
  const entries = {
    each: () => [['a', { id: 'a', uuid: 'a', path: 'team/' }]],
    within: () => ({ has: () => false }),
  };
  const client = new BehindIngress({ address: 'http://coffer', skipVerify: false, timeoutMs: 0, retriesMax: 0 });
  const here = { journal: { owns: () => false }, within: () => undefined };
  const root = { path: '', entries, client, here } as unknown as Space;
  const spaces = spacesFrom(root.entries, root);
  await spaces.next();
  await expect(spaces.next()).rejects.toThrow('404');
});
