import { readFile, rename, rm, writeFile } from 'node:fs/promises';
import { gzipSync } from 'node:zlib';
import { inSequence, orderProblems } from '../verify/line-problems.ts';
import { entryAt, logFolder } from './log-folder.fixture.ts';
import { streamLogs } from './stream-logs.work.ts';

it.each([
  ['before the second listing', ['audit.log', 'audit.log.1'], 'audit.log.1'],
  ['after it', ['audit.log'], 'audit.log (since rotated)'],
  ['and compressed before it', ['audit.log', 'audit.log.1.gz'], 'audit.log.1.gz'],
])('tells a file from its successor if it is rotated %s', async (_, listed, name) => {
  const { append, chained, close, path } = await logFolder();
  try {
    await append('audit.log', entryAt(1), entryAt(2));
    const query = { verifies: true, sinceMs: 0 };
    await streamLogs('id', { type: 'open', paths: [path('audit.log')], query, keys: chained.chainKeys() });
    await rename(path('audit.log'), path('audit.log.1'));
    await append('audit.log', entryAt(3));
    if (name.endsWith('.gz')) {
      await writeFile(path(name), gzipSync(await readFile(path('audit.log.1'))));
      await rm(path('audit.log.1'));
    }

    const page = await streamLogs('id', { type: 'next', paths: listed.map(path), workMs: Infinity });
    const segments = (page?.evidence?.segments ?? []).sort(inSequence).map((one) => ({ ...one, nodeId: 'a' }));
    expect(orderProblems(segments)).toEqual([]);
    expect(segments.map(({ file }) => file)).toEqual([name, 'audit.log']);
  } finally {
    await close();
  }
});
