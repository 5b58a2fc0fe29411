/**
 * A security identifier of Windows as text: `S-1-5-21-1-2-3-500`. The form is that of MS-DTYP, 2.4.2.
 *
 * @throws RangeError for bytes that are none
 */
export function sidText(bytes: Buffer): string {
  const count = bytes.readUInt8(1);
  const parts = Array.from({ length: count }, (_, at) => bytes.readUInt32LE(8 + at * 4));
  return ['S', bytes.readUInt8(0), bytes.readUIntBE(2, 6), ...parts].join('-');
}
