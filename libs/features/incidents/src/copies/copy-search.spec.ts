import type { LiveMount } from '@coffer/core-api';
import { CopySearch } from './copy-search.ts';

const NONE = new Set<string>();
const NOTHING = { values: NONE, fingerprints: NONE, vouched: NONE, named: NONE, hasPasswords: false };
const ROOT = { id: 'root', path: '' };
const deps = { clock: { monotonicMs: () => 1 }, namespaces: { within: (top: unknown) => [top] } };
const newSearch = () => new CopySearch(deps as never, {} as never, NOTHING, { admitted: NONE, limit: undefined });

it("keeps an earlier search's copies if a later one runs out of time", async () => {
  const [first, second] = [newSearch(), newSearch()];
  const mount = { entry: { accessor: 'kv_1' } } as LiveMount;
  first.secretAt({ mount, name: 'app' } as never);
  first.configurations.push({ kind: 'setting', namespace: ROOT, path: 'database/config/shop' });
  await second.run(ROOT, 0, new AbortController().signal);
  second.completeFrom(first);
  expect([[...second.secrets.keys()], second.configurations]).toEqual([['kv_1 app'], first.configurations]);
});
