const SHEET_BYTES = 32_768;
const SHARING_BYTES_MAX = 4096;

/**
 * Room for short byte strings of one kind, side by side: a buffer for each costs as much as its encryption. A sheet
 * lives as long as any of its parts, and is copied whole when one is posted to a thread. So Node's own pool will not do
 * for secrets, nor for what is kept from them: all kinds lie there together.
 */
export class Sheets {
  /** Weak: the last records of a node must not outlast its sealing here. */
  #sheet: WeakRef<Buffer> | undefined;
  #at = 0;

  /** No room is given out twice. The caller has to fill all of it. */
  roomFor(length: number): Buffer {
    if (length > SHARING_BYTES_MAX) return Buffer.allocUnsafeSlow(length);
    let sheet = this.#sheet?.deref();
    if (!sheet || this.#at + length > SHEET_BYTES) {
      sheet = Buffer.alloc(SHEET_BYTES);
      this.#sheet = new WeakRef(sheet);
      this.#at = 0;
    }
    this.#at += length;
    return sheet.subarray(this.#at - length, this.#at);
  }

  /** A text in UTF-8. */
  encode(text: string): Uint8Array {
    const room = this.roomFor(Buffer.byteLength(text));
    room.write(text);
    return new Uint8Array(room.buffer, room.byteOffset, room.length);
  }
}
