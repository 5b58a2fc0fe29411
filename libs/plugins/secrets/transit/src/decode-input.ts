import { checkBase64 } from '@coffer/byte-tools';
import { ownTurn } from '@coffer/kernel';

/** As `decodeBase64`, for a field that may be as large as a request. @throws RequestError `bad-request` */
export async function decodeInput(text: string, what = ''): Promise<Buffer> {
  await ownTurn(text.length);
  checkBase64(text, what);
  await ownTurn(text.length);
  const bytes = Buffer.from(text, 'base64');
  await ownTurn(bytes.length);
  return bytes;
}

/** For fields that policies bind: a rule holds for every encoding of the value that it names. */
export const BASE64 = { spelling: 'base64', asWritten: true } as const;
