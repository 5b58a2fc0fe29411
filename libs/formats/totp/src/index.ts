export { BARCODE_PIXELS_MAX, BARCODE_TEXT_MAX, drawingBarcode } from './barcode.work.ts';
export { decodeBase32, encodeBase32 } from './base32.ts';
export { OTPAUTH_TYPE, otpauthUrl, readOtpauthUrl } from './otpauth-url.ts';
export type { OtpauthKey } from './otpauth-url.ts';
export { ALGORITHMS, checkFipsKeySize, passcodeAt, stepAt, stepOf } from './passcode.ts';
export type { Algorithm, PasscodeSettings } from './passcode.ts';
export { FORGET_FAILURES_MS, pauseMsAfter } from './pause.ts';
