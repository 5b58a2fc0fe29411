/** Whether this is `npm run test:long`, which adds repetition and large sizes. Each distinct check also runs without it. */
export const isLong = process.env.COFFER_TEST_LONG === '1';
