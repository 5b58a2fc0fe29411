export { SEAL_TYPES } from './seal-types.ts';
export { seedOpenSsl } from './openssl-seed.ts';
