/** What V8 takes for a member, about; an audit entry has as much for the hash of a short text. */
const MEMBER_BYTES = 64;

/**
 * About how many bytes plain data takes in memory: a parsed `[{},{}]` takes twenty times its text. It stops counting
 * beyond `bytesMax`, and returns more than that.
 */
export function heldBytes(values: readonly unknown[], bytesMax: number): number {
  const waiting = [...values];
  let bytes = 0;
  while (waiting.length > 0 && bytes <= bytesMax) {
    const value = waiting.pop();
    if (typeof value === 'string') bytes += value.length;
    else if (typeof value === 'object' && value !== null)
      for (const [name, member] of Object.entries(value)) {
        bytes += MEMBER_BYTES + name.length;
        if (bytes > bytesMax) break;
        waiting.push(member);
      }
  }
  return bytes;
}
