export { managedKeys } from './managed-keys.part.ts';
export type { ManagedKeyService } from './managed-key-service.ts';
export { PKCS11_FIELDS } from './key-fields.ts';
export { checkAlgorithm } from './public-key.ts';
