/** The type `bytea` in PostgreSQL's catalog. */
const BYTEA_OID = 17;
const INT_BYTES = 4;

/**
 * Encodes a parameter of the type `bytea[]` in PostgreSQL's binary format. The driver would send an array as
 * hexadecimal text, which is twice as long, and which the server parses twice.
 */
export function byteaArray(items: readonly Uint8Array[]): Buffer {
  const [dimensions, hasNulls, lowerBound] = [1, 0, 1];
  const header = [dimensions, hasNulls, BYTEA_OID, items.length, lowerBound];
  const itemsBytes = items.reduce((sum, item) => sum + INT_BYTES + item.length, 0);
  const encoded = Buffer.alloc(header.length * INT_BYTES + itemsBytes);
  let at = 0;
  for (const number of header) at = encoded.writeInt32BE(number, at);
  for (const item of items) {
    at = encoded.writeInt32BE(item.length, at);
    encoded.set(item, at);
    at += item.length;
  }
  return encoded;
}
