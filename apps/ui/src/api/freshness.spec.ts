import { jest } from '@jest/globals';
import { QueryClient, QueryObserver } from '@tanstack/react-query';
import type { QueryObserverOptions } from '@tanstack/react-query';
import { runAction, UNCHANGED } from '../parts/action.ts';
import { ApiError } from './api-error.ts';
import { callText } from './call.ts';
import { changedOnlyBy, followWrites, hashWithNamespace } from './freshness.ts';
import { rememberSignIn } from './namespace.ts';
import { siteWarnings } from './site-warnings.ts';

const stored = new Map<string, string>();
const storage = { getItem: (key: string) => stored.get(key) ?? null, setItem: stored.set.bind(stored) };

let queries: QueryClient;
let cleanups: (() => void)[];
/** The server's state: how many writes it has applied. */
let version: number;
let respond: () => Response;

beforeEach(() => {
  Object.assign(globalThis, { location: { origin: '' }, localStorage: storage });
  queries = new QueryClient({ defaultOptions: { queries: { queryKeyHashFn: hashWithNamespace, retry: false } } });
  cleanups = [followWrites(queries)];
  version = 0;
  respond = () => new Response(null, { status: 204 });
  jest.spyOn(globalThis, 'fetch').mockImplementation(() => {
    version++;
    return Promise.resolve(respond());
  });
});

afterEach(() => {
  for (const cleanup of cleanups) cleanup();
  queries.clear();
  stored.clear();
  siteWarnings.set([]);
  jest.restoreAllMocks();
});

/** Puts a query of the server's state on the page. @returns what it has read so far */
async function show(options: Partial<QueryObserverOptions<number>> = {}): Promise<number[]> {
  const seen: number[] = [];
  const queryFn = (): number => seen[seen.push(version) - 1] ?? -1;
  const observer = new QueryObserver(queries, { queryKey: ['shown'], queryFn, staleTime: Infinity, ...options });
  cleanups.push(observer.subscribe(() => undefined));
  await observer.refetch({ cancelRefetch: false });
  return seen;
}

const act = (action: () => Promise<unknown>) => runAction(queries, { act: action, done: 'Done.', failed: UNCHANGED });
const write = (path = 'kv/a'): Promise<string> => callText('POST', path);
const shows = (wanted: number): Promise<void> =>
  new Promise((resolve) => {
    cleanups.push(queries.getQueryCache().subscribe(() => queries.getQueryData(['shown']) === wanted && resolve()));
  });

it('refreshes the page once after all writes of an action, before it reports success', async () => {
  const seen = await show();
  expect(await act(() => write().then(() => write()))).toMatchObject({ isDone: true, message: 'Done.' });
  expect(seen).toEqual([0, 2]);
});

it('refreshes after a write outside of an action', async () => {
  const seen = await show();
  await Promise.all([shows(1), write()]);
  expect(seen).toEqual([0, 1]);
});

it('outdates a query that is not on the page', async () => {
  const options = { queryKey: ['elsewhere'], queryFn: () => version, staleTime: Infinity };
  await queries.fetchQuery(options);
  await act(write);
  expect(await queries.fetchQuery(options)).toBe(1);
});

it('repeats a read that overlapped the write', async () => {
  const { promise: slow, resolve } = Promise.withResolvers<number>();
  const reads = [slow];
  const first = show({ queryFn: () => reads.pop() ?? version });
  await write();
  resolve(0);
  await Promise.all([first, shows(1)]);
  expect(queries.getQueryData(['shown'])).toBe(1);
});

it('counts generated credentials as a write, and shows their warnings', async () => {
  const seen = await show();
  respond = () => Response.json({ data: { lease_id: 'a value' }, lease_id: '' });
  await act(() => callText('GET', 'kv/a'));
  respond = () => Response.json({ lease_id: 'database/creds/a/1', warnings: ['capped'] });
  await act(() => callText('GET', 'database/creds/a'));
  expect(seen).toEqual([0, 2]);
  expect(siteWarnings.get()).toEqual(['capped']);
});

it('does not refresh after a question or a dry run, or for an unrelated write', async () => {
  const seen = await show(changedOnlyBy(/^sys\//));
  await act(() => write('sys/internal/explain'));
  await act(() => callText('POST', 'sys/secrets/move', { body: { dry_run: true } }));
  await act(write);
  await act(() => write('sys/mounts/a'));
  expect(seen).toEqual([0, 4]);
});

it('does not repeat a denied read', async () => {
  const queryFn = jest.fn((): Promise<number> => Promise.reject(new ApiError(403, 'permission denied')));
  await show({ queryFn });
  await act(write);
  expect(queryFn).toHaveBeenCalledTimes(1);
});

it("takes a proxy's web page for an unknown outcome, and refreshes", async () => {
  await show();
  respond = () => new Response('<html>', { headers: { 'content-type': 'text/html' } });
  const [outcome] = await Promise.all([act(write), shows(1)]);
  expect(outcome).toMatchObject({ isDone: false, error: { isUnknown: true } });
});

it('says that nothing was changed only if no write has succeeded', async () => {
  const reject = (): Promise<never> => Promise.reject(new ApiError(400, 'bad name'));
  expect(await act(reject)).toMatchObject({ what: 'Nothing was changed.' });
  expect(await act(() => write().then(reject))).toMatchObject({ what: 'Part of this may have been done.' });
});

it('keeps the responses of namespaces apart, but not those of the gates', () => {
  queries.setQueryData(['mounts'], 'of root');
  queries.setQueryData(['seal'], 'of the node');
  rememberSignIn('team');
  expect([queries.getQueryData(['mounts']), queries.getQueryData(['seal'])]).toEqual([undefined, 'of the node']);
});
