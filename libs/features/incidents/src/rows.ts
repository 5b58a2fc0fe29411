import { inParallel, loopShare } from '@coffer/kernel';

/** Makes the rows of a report side by side, and returns them in the order of the items. */
export async function rowsOf<T, Row>(items: Iterable<T>, rowOf: (item: T) => Promise<Row>): Promise<Row[]> {
  const rows: Row[] = [];
  await inParallel([...items].entries(), async ([index, item]) => {
    await loopShare();
    rows[index] = await rowOf(item);
  });
  return rows;
}

export const sorted = <Row>(rows: Row[], keyOf: (row: Row) => string): readonly Row[] =>
  rows.sort((one, other) => (keyOf(one) < keyOf(other) ? -1 : 1));
