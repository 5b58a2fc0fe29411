/* Keys in base64. Not by copies that `Buffer.from` makes: those lie in Node's pool, where they outlast a sealing. */

export const keyToText = (key: Uint8Array): string =>
  Buffer.from(key.buffer, key.byteOffset, key.length).toString('base64');

/** @returns the only copy, for the caller to wipe */
export function keyFromText(text: string): Uint8Array {
  const room = Buffer.allocUnsafeSlow(Buffer.byteLength(text, 'base64'));
  return new Uint8Array(room.buffer, room.byteOffset, room.write(text, 'base64'));
}
