import { isLong } from '../../libs/testing/dist/test-run.js';

export { isLong };

/** The pause of a background client between requests. At the full rate, such clients take all idle CPU from the other tests. */
export const clientPauseMs = (fullRateMs) => (isLong ? fullRateMs : 5 * fullRateMs);
