/** Whether this is `npm run test:long`, which adds repetition and large sizes. Each distinct check also runs without it. */
export const isLong = process.env.COFFER_TEST_LONG === '1';

/** The pause of a background client between requests. At the full rate, such clients take all idle CPU from the other tests. */
export const clientPauseMs = (fullRateMs) => (isLong ? fullRateMs : 5 * fullRateMs);
