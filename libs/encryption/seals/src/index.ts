export { SEAL_TYPES } from './seal-types.ts';
export { seedOpenSsl } from './openssl-seed.ts';
export { keyNameOf } from './key-name.ts';
export { managedKeyProviders } from './managed-key-providers.ts';
