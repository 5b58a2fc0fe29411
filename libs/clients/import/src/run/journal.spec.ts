import type { ApiClient } from '@coffer/api-client';
import { Journal } from './journal.ts';
import type { JournalEvent } from './journal.ts';

const PART = 'azure/ (azure)';
const EMPTY_MOUNT: JournalEvent = {
  put: { namespace: '', id: 'sys/mounts/azure', part: PART, status: 'imported', digest: '' },
};
/** Each import of a staged cluster begins with this. */
const ATTEMPT: JournalEvent = { parts: [], index: 2 };

function server() {
  const pages: string[] = [];
  const send = ({ path, body }: { path: string; body?: { events: string } }) =>
    Promise.resolve(body ? void pages.push(body.events) : { data: { events: pages[Number(path.split('/').at(-1))] } });
  const open = async (): Promise<Journal> => {
    const journal = new Journal({ send } as unknown as ApiClient, 'source');
    await journal.load(pages.length);
    return journal;
  };
  return { pages, open };
}

it('counts an empty cloud mount that this CLI has imported as imported, also in a catch-up', async () => {
  const { open } = server();
  const journal = await open();
  await journal.append([{ parts: [PART], index: 1, refused: [] }, EMPTY_MOUNT, { finished: true }]);
  await journal.append([ATTEMPT]);
  const { emptyParts, records } = await open();
  expect([emptyParts.size, records.size]).toEqual([0, 1]);
});

it('counts one that the CLI of 0.5 has imported as left behind', async () => {
  const { pages, open } = server();
  await (await open()).append([{ parts: ['kv'], index: 1, refused: [] }]);
  pages.push(JSON.stringify([{ parts: [PART], index: 1 }, EMPTY_MOUNT]));
  await (await open()).append([ATTEMPT]);
  const { emptyParts, records } = await open();
  expect([[...emptyParts.keys()], records.size]).toEqual([[PART], 0]);
});

it('keeps what stayed behind through an attempt that changes nothing', async () => {
  const { pages, open } = server();
  await (await open()).append([{ parts: ['kv'], index: 1, refused: ['app'] }, ATTEMPT]);
  // A cut-over writes an empty page.
  pages.push('[]');
  const journal = await open();
  expect(['kv', 'app', 'new'].filter((part) => journal.leftBehind(part))).toEqual(['app']);
});
