import { publicAliasNames } from '@coffer/core-authorizer';
import type { Random } from '@coffer/kernel';
import { badRequest } from '@coffer/sdk';
import type { EntityView, RequestContext, ResponseOf } from '@coffer/sdk';
import { BARCODE_TEXT_MAX, decodeBase32, drawingBarcode, encodeBase32, otpauthUrl } from '@coffer/totp';
import type { EnrolledKey, TotpMethod } from './records.ts';
import type { enrollmentResponse } from './responses.ts';

/** More of a name would make the picture of the key hard to read, in UTF-16 units. */
const ACCOUNT_LENGTH_MAX = 64;

/** A key by the present settings of a method. */
export const newKey = (method: TotpMethod, random: Random): EnrolledKey =>
  keyBy(method, encodeBase32(random.bytes(method.keyBytes)));

/** @param key in base32 */
export function keyBy({ periodSeconds, digits, algorithm, skewSteps }: TotpMethod, key: string): EnrolledKey {
  return { key, periodSeconds, digits, algorithm, skewSteps, lastStep: -1 };
}

/** A key for the authenticator of its user: `url`, and the same as a picture in `barcode`. */
export async function keyForUser(
  method: TotpMethod,
  key: EnrolledKey,
  entity: EntityView,
  { offLoop }: RequestContext,
): Promise<ResponseOf<typeof enrollmentResponse>> {
  const url = urlOf(method, key, accountOf(entity));
  const barcode = method.barcodePixels > 0 ? await offLoop(drawingBarcode, url, method.barcodePixels) : '';
  return { data: { barcode, url } };
}

/** @throws RequestError `bad-request` for a method whose keys would not fit into a picture */
export function refuseLongKeys(method: TotpMethod): void {
  const key = encodeBase32(new Uint8Array(method.keyBytes));
  const longest = urlOf(method, { ...method, key }, '語'.repeat(ACCOUNT_LENGTH_MAX));
  if (longest.length > BARCODE_TEXT_MAX) throw badRequest('issuer and key_size are too large for a QR code');
}

function urlOf({ issuer }: TotpMethod, key: Omit<EnrolledKey, 'skewSteps' | 'lastStep'>, account: string): string {
  return otpauthUrl(issuer.toWellFormed(), account, decodeBase32(key.key) ?? new Uint8Array(), key);
}

/** What the authenticator shows: the name by which the user logs in, where there is one. */
function accountOf(entity: EntityView): string {
  return (publicAliasNames(entity)[0] ?? entity.name).slice(0, ACCOUNT_LENGTH_MAX).toWellFormed();
}
