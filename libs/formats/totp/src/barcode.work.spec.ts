import { inflateSync } from 'node:zlib';
import decodeQr from 'qr/decode.js';
import { BARCODE_TEXT_MAX, barcodeOf } from './barcode.work.ts';
import { otpauthUrl } from './otpauth-url.ts';

/** What a phone reads in a picture, and how wide that is. */
function read(barcode: string): { readonly text: string; readonly width: number } {
  const png = Buffer.from(barcode, 'base64');
  const width = png.readUInt32BE(16);
  const length = png.readUInt32BE(33);
  const lines = inflateSync(png.subarray(41, 41 + length));
  const lineBytes = lines.length / width;
  const data = new Uint8Array(width * width * 4);
  for (let y = 0; y < width; y++)
    for (let x = 0; x < width; x++) {
      const isWhite = ((lines[y * lineBytes + 1 + (x >> 3)] ?? 0) >> (7 - (x & 7))) & 1;
      data.fill(isWhite * 255, (y * width + x) * 4, (y * width + x + 1) * 4);
    }
  return { text: decodeQr({ width, height: width, data }), width };
}

describe('the picture of a key', () => {
  const settings = { periodSeconds: 30, digits: 6, algorithm: 'SHA1' } as const;
  const url = otpauthUrl('My company & sons', 'ann@example.com', Buffer.from('12345678901234567890'), settings);

  it('holds its URL', () => {
    expect(url).toBe(
      'otpauth://totp/My%20company%20%26%20sons:ann@example.com?algorithm=SHA1&digits=6&issuer=My%20company%20%26%20sons&period=30&secret=GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ',
    );
    expect(read(barcodeOf(url, 200))).toEqual({ text: url, width: 200 });
    expect(read(barcodeOf(url, 301))).toEqual({ text: url, width: 301 });
  });

  it('is larger than asked for where it could not be read otherwise', () => {
    const { width } = read(barcodeOf(url, 10));
    expect(width).toBeGreaterThan(50);
  });

  it('has room for the longest text, and no more', () => {
    expect(barcodeOf('a'.repeat(BARCODE_TEXT_MAX), 200)).toMatch(/^iVBORw0KGgo/);
    expect(() => barcodeOf('a'.repeat(BARCODE_TEXT_MAX + 1), 200)).toThrow();
  });
});
