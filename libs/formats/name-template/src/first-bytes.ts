/** The first bytes of a text in UTF-8, as Go counts; never a part of a character. Takes linear time. */
export function firstBytes(text: string, bytes: number): string {
  const all = Buffer.from(text, 'utf8');
  let end = Math.min(bytes, all.length);
  // A byte 10xxxxxx goes on with a character.
  while (end > 0 && end < all.length && ((all[end] ?? 0) & 0xc0) === 0x80) end--;
  return all.toString('utf8', 0, end);
}
