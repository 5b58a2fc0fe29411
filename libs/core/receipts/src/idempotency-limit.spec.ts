import { ROOT_NAMESPACE } from '@coffer/sdk';
import { IdempotencyLimit } from './idempotency-limit.ts';

const token = (name: string, path: string) => ({ saltedId: path + name, namespace: { ...ROOT_NAMESPACE, path } });

it('limits the tokens of a tenant together until the window ends, and spares other namespaces', () => {
  let nowMs = 0;
  const limit = new IdempotencyLimit(100, 1000, { monotonicMs: () => nowMs });
  for (const path of ['', 'a/sub/']) for (const name of 'abcd') limit.add(token(name, path), 100);
  expect(() => limit.check(token('new', 'a/'))).toThrow('this tenant have reached 400 bytes');
  for (const path of ['', 'b/']) expect(() => limit.check(token('new', path))).not.toThrow();
  nowMs = 1000;
  expect(() => limit.check(token('a', 'a/sub/'))).not.toThrow();
});
