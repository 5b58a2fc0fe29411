export { base64Fault, checkBase64, decodeBase64 } from './base64.ts';
export { byteToolPaths } from './byte-tools.path.ts';
export { HASHES } from './hashes.ts';
