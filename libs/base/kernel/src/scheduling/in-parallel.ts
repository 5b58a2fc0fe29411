const CONCURRENT_MAX = 16;

/** All of them, some at a time, until one fails. @throws the first failure, once what had begun is over */
export async function inParallel<T>(
  items: Iterable<T> | AsyncIterable<T>,
  run: (item: T) => Promise<void>,
  atOnce = CONCURRENT_MAX,
): Promise<void> {
  const queue = Symbol.asyncIterator in items ? items[Symbol.asyncIterator]() : items[Symbol.iterator]();
  const failures: unknown[] = [];
  const worker = async (): Promise<void> => {
    try {
      for (let next = await queue.next(); !next.done && failures.length === 0; next = await queue.next())
        await run(next.value);
    } catch (error) {
      failures.push(error);
    }
  };
  await Promise.all(Array.from({ length: atOnce }, worker));
  if (failures.length > 0) throw failures[0];
}
