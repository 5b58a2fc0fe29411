/**
 * How many signatures Web Crypto checked at the same time during some work, at most. It checks them on the threads that
 * the storage needs, too.
 */
export async function checksAtOnce(work: () => Promise<unknown>): Promise<number> {
  const { subtle } = crypto;
  const verify = subtle.verify.bind(subtle);
  let [now, most] = [0, 0];
  subtle.verify = (...given) => {
    most = Math.max(most, ++now);
    return verify(...given).finally(() => now--);
  };
  try {
    await work();
  } finally {
    Reflect.deleteProperty(subtle, 'verify');
  }
  return most;
}
