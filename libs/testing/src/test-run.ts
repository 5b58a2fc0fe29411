/** Whether tests add repetition, large sizes and further counterparts, as in `npm run test:long`. */
export const isLong = process.env.COFFER_TEST_LONG === '1';

/** A test's seed: its fixed one, plus `COFFER_TEST_SEED`, which `npm run test:all` draws and prints. */
export function testSeed(fixed: number): number {
  const offset = process.env.COFFER_TEST_SEED ?? '0';
  if (!/^\d{1,9}$/.test(offset)) throw new Error(`COFFER_TEST_SEED: expected up to nine digits, got "${offset}"`);
  return fixed + Number(offset);
}
